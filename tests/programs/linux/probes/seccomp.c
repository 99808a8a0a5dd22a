/* The probes with which servers such as Elasticsearch find out whether they can sandbox themselves. */
#include "probe.h"
#include <linux/filter.h>
#include <linux/seccomp.h>

int main() {
    struct sock_filter allow = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
    struct sock_fprog filter = {1, &allow}, empty = {0, &allow};
    unsigned known = SECCOMP_RET_ERRNO, unknown = 0x12340000;
    CALL(seccomp, 0xf7a46a5c, 0, 0), CALL(seccomp, SECCOMP_SET_MODE_FILTER, 0xf7a46a5c, 0);
    CALL(seccomp, SECCOMP_GET_ACTION_AVAIL, 0, &known), CALL(seccomp, SECCOMP_GET_ACTION_AVAIL, 0, &unknown);
    SHOW(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, 0)), SHOW(prctl(PR_SET_SECCOMP, 9, 0));
    SHOW(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)), CALL(seccomp, SECCOMP_SET_MODE_FILTER, 0, &empty);
    CALL(seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC, &filter), SHOW(prctl(PR_GET_SECCOMP));
}
