"""Runs a command whose system refuses to list network interfaces, as Android does: python3 without-netlink.py COMMAND ARGS.
A seccomp filter makes socket(2) fail if its first argument is AF_NETLINK."""
import ctypes, os, platform, struct, sys

SOCKET, AF_NETLINK, EACCES = {"x86_64": 41, "aarch64": 198}[platform.machine()], 16, 13
LOAD, IF_EQUAL, RETURN = 0x20, 0x15, 0x06
# BPF instructions: opcode, jump if equal, jump if not, value. The system call's number is at byte 0, its first argument at 16.
steps = [(LOAD, 0, 0, 0), (IF_EQUAL, 0, 3, SOCKET), (LOAD, 0, 0, 16), (IF_EQUAL, 0, 1, AF_NETLINK), (RETURN, 0, 0, 0x50000 | EACCES), (RETURN, 0, 0, 0x7FFF0000)]
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
program = ctypes.create_string_buffer(struct.pack("HL", len(steps), ctypes.addressof(code)))
libc = ctypes.CDLL(None, use_errno=True)
PR_SET_NO_NEW_PRIVS, PR_SET_SECCOMP, SECCOMP_MODE_FILTER = 38, 22, 2
if libc.prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 or libc.prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, program) != 0:
    sys.exit("no seccomp filter here")
os.execvp(sys.argv[1], sys.argv[1:])
