"""Sockets: their addresses, messages and options, and the description of interfaces. Ports are in network order."""

from typing import Annotated

from sim.programs.abi.structure import I32, I64, U8, U16, U32, Pointer, Structure


class SockaddrIn(Structure, c_type="struct sockaddr_in", headers="netinet/in.h", size=16):
    sin_family: U16
    sin_port: U16
    sin_addr: Annotated[bytes, 4]


class SockaddrIn6(Structure, c_type="struct sockaddr_in6", headers="netinet/in.h"):
    sin6_family: U16
    sin6_port: U16
    sin6_flowinfo: U32
    sin6_addr: Annotated[bytes, 16]
    sin6_scope_id: U32 = 0


class Sockaddr(Structure, c_type="struct sockaddr", headers="netinet/in.h"):
    sa_family: U16
    sa_data: Annotated[bytes, 14]


# Messages.


class Msghdr(Structure, c_type="struct msghdr", headers="netinet/in.h"):
    msg_name: Pointer
    msg_namelen: I32
    msg_iov: Pointer
    msg_iovlen: I64
    msg_control: Pointer
    msg_controllen: I64
    msg_flags: I32


class Mmsghdr(Structure, c_type="struct mmsghdr", headers="netinet/in.h"):
    msg_hdr: Msghdr
    msg_len: U32


class Cmsghdr(Structure, c_type="struct cmsghdr", headers="netinet/in.h"):
    cmsg_len: I64
    cmsg_level: I32
    cmsg_type: I32


class InPktinfo(Structure, c_type="struct in_pktinfo", headers="netinet/in.h"):
    ipi_ifindex: I32
    ipi_spec_dst: Annotated[bytes, 4]
    ipi_addr: Annotated[bytes, 4]


class In6Pktinfo(Structure, c_type="struct in6_pktinfo", headers="netinet/in.h"):
    ipi6_addr: Annotated[bytes, 16]
    ipi6_ifindex: I32


class SockExtendedErr(Structure, c_type="struct sock_extended_err", headers="time.h linux/errqueue.h", size=16):
    ee_errno: U32
    ee_origin: U8
    ee_type: U8
    ee_code: U8


# Options.


class Linger(Structure, c_type="struct linger", headers="netinet/in.h"):
    l_onoff: I32 = 0
    l_linger: I32 = 0


class Ucred(Structure, c_type="struct ucred", headers="netinet/in.h"):
    pid: I32
    uid: U32
    gid: U32


class TcpInfo(Structure, c_type="struct tcp_info", headers="netinet/tcp.h"):
    """The part that the C library knows. Times are in microseconds."""

    tcpi_state: U8
    tcpi_ca_state: U8 = 0
    tcpi_retransmits: U8 = 0
    _options: Annotated[bytes, 5] = b""
    tcpi_rto: U32 = 0
    tcpi_ato: U32 = 0
    tcpi_snd_mss: U32 = 0
    tcpi_rcv_mss: U32 = 0
    tcpi_unacked: U32 = 0
    tcpi_sacked: U32 = 0
    _losses_and_times: Annotated[bytes, 28] = b""
    tcpi_pmtu: U32 = 0
    tcpi_rcv_ssthresh: U32 = 0
    tcpi_rtt: U32 = 0
    tcpi_rttvar: U32 = 0
    tcpi_snd_ssthresh: U32 = 0
    tcpi_snd_cwnd: U32 = 0
    _receiver: Annotated[bytes, 16] = b""
    tcpi_total_retrans: U32 = 0


# Interfaces.


class Ifreq(Structure, c_type="struct ifreq", headers="net/if.h"):
    ifr_name: Annotated[bytes, 16]
    ifr_ifru: Annotated[bytes, 24]


class Ifconf(Structure, c_type="struct ifconf", headers="net/if.h"):
    ifc_len: I32
    ifc_buf: Pointer


class EthtoolValue(Structure, c_type="struct ethtool_value", headers="linux/ethtool.h"):
    cmd: U32
    data: U32


class SockaddrNl(Structure, c_type="struct sockaddr_nl", headers="linux/rtnetlink.h"):
    nl_family: U16
    nl_pad: U16 = 0
    nl_pid: U32 = 0
    nl_groups: U32 = 0


class Nlmsghdr(Structure, c_type="struct nlmsghdr", headers="linux/rtnetlink.h"):
    nlmsg_len: U32
    nlmsg_type: U16
    nlmsg_flags: U16
    nlmsg_seq: U32
    nlmsg_pid: U32


class Rtattr(Structure, c_type="struct rtattr", headers="linux/rtnetlink.h"):
    rta_len: U16
    rta_type: U16


class Ifinfomsg(Structure, c_type="struct ifinfomsg", headers="linux/rtnetlink.h"):
    ifi_family: U8
    ifi_type: U16
    ifi_index: I32
    ifi_flags: U32
    ifi_change: U32 = 0


class Ifaddrmsg(Structure, c_type="struct ifaddrmsg", headers="linux/rtnetlink.h"):
    ifa_family: U8
    ifa_prefixlen: U8
    ifa_flags: U8
    ifa_scope: U8
    ifa_index: U32


class Rtmsg(Structure, c_type="struct rtmsg", headers="linux/rtnetlink.h"):
    rtm_family: U8
    rtm_dst_len: U8
    rtm_src_len: U8 = 0
    rtm_tos: U8 = 0
    rtm_table: U8 = 0
    rtm_protocol: U8 = 0
    rtm_scope: U8 = 0
    rtm_type: U8 = 0
    rtm_flags: U32 = 0
