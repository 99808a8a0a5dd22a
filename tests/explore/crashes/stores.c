/* Small stores with one bug each. `stores MODE` runs a workload, and `stores check` judges the file `value`. */
#include "probe.h"
#define MUST(ok) do { if (!(ok)) _exit(1); } while (0)
#define IS(name) !strcmp(words[1], name)
static char block[20000];

static void replace(int version, int checks_length, int syncs_folder) {
    memset(block, '0' + version, sizeof block);
    int fd = open("value.tmp", O_WRONLY | O_CREAT | O_TRUNC, 0644);
    ssize_t written = write(fd, block, sizeof block);
    MUST(checks_length ? written == sizeof block : written >= 0);
    MUST(!fsync(fd) && !close(fd) && !rename("value.tmp", "value"));
    if (syncs_folder) MUST(!fsync(open(".", O_RDONLY)));
}

/* Group commit. After its sync, a thread also takes credit for what was appended in the meantime. */
static pthread_mutex_t appending = PTHREAD_MUTEX_INITIALIZER, syncing = PTHREAD_MUTEX_INITIALIZER;
static int log_file, written, synced, has_bug;

static void *commit(void *delay_us) {
    if (delay_us) usleep((long)delay_us);
    pthread_mutex_lock(&appending);
    MUST(write(log_file, "x", 1) == 1);
    int own = ++written;
    pthread_mutex_unlock(&appending);
    pthread_mutex_lock(&syncing);
    if (synced < own) {
        MUST(!fsync(log_file));
        pthread_mutex_lock(&appending);
        synced = has_bug ? written : own;
        pthread_mutex_unlock(&appending);
    }
    pthread_mutex_unlock(&syncing);
    return write(1, "\n", 1), NULL;
}

int main(int count, char **words) {
    if (IS("setup")) replace(0, 1, 1);
    if (IS("short")) replace(1, 0, 1), puts("saved");
    if (IS("own-buffer")) setvbuf(stdout, malloc(999), _IOFBF, 999);
    if (IS("buffered") || IS("own-buffer")) { /* syncs the folder only at its end */
        puts("open"), fflush(stdout);
        for (int version = 1; version < 3; version++) replace(version, 1, 0), puts("saved");
        MUST(!fsync(open(".", O_RDONLY)));
    }
    if (IS("formats")) replace(1, 1, 1), puts(isatty(1) ? "\033[32msaved\033[0m" : "saved"), replace(1, 1, 1);
    if (IS("group") || IS("sound-group")) {
        pthread_t other;
        has_bug = IS("group"), log_file = open("log", O_WRONLY | O_APPEND);
        pthread_create(&other, NULL, commit, (void *)atol(words[2]));
        commit(NULL);
        return pthread_join(other, NULL);
    }
    if (IS("checkpoint")) { /* many writes; the result of the last is ignored */
        int fd = creat("model.tmp", 0600);
        for (int left = atoi(words[2]); left--;) MUST(write(fd, block, sizeof block) == sizeof block || (!left && count > 3));
        MUST(!fsync(fd) && !rename("model.tmp", "model") && !fsync(open(".", O_RDONLY)));
        puts("saved");
    }
    if (IS("counter")) /* a sound store with an unsynced file that its check reads, like the lock file of LMDB */
        for (int fd = open("count", O_WRONLY), lock = open("lock", O_WRONLY), n = 1; n <= atoi(words[2]); n++)
            MUST(pwrite(lock, &n, 4, 0) == 4 && pwrite(fd, &n, 4, 0) == 4 && !fsync(fd) && write(1, "\n", 1) == 1);
    if (IS("check-counter")) {
        int n = 0;
        read(open("lock", O_RDONLY), block, 4), read(open("count", O_RDONLY), &n, 4);
        return n < read(0, block, sizeof block);
    }
    if (IS("listen")) {
        struct sockaddr_in address = {AF_INET, htons(7000), {htonl(INADDR_LOOPBACK)}};
        int fd = socket(AF_INET, SOCK_STREAM, 0);
        MUST(!bind(fd, (void *)&address, sizeof address) && !listen(fd, 1));
        accept(fd, NULL, NULL);
    }
    if (IS("check")) {
        int saved = 0;
        for (char line[99]; fgets(line, sizeof line, stdin);) saved += !strcmp(line, "saved\n");
        int size = read(open("value", O_RDONLY), block, sizeof block);
        if (size != sizeof block || block[0] < '0' + saved || memcmp(block, block + 1, size - 1))
            return printf("%d saved, found %d bytes of version %c\n", saved, size, block[0]), 1;
    }
}
