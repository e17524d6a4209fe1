"""Runs a command with the seccomp filters that systemd makes of a unit: confine.py UNIT COMMAND..."""
import errno
import os
import socket
import subprocess
import sys

import seccomp

unit, *command = sys.argv[1:]


def values(setting):
    with open(unit) as lines:
        return [line.strip().split('=', 1)[1] for line in lines if line.startswith(f'{setting}=')]


def expand(names):
    """System calls, with those of groups such as @system-service."""
    calls = {name for name in names if not name.startswith('@')}
    for group in set(names) - calls:
        _, *lines = subprocess.check_output(['systemd-analyze', 'syscall-filter', group], text=True).splitlines()
        calls |= expand([line.strip() for line in lines if line.strip() and '#' not in line])
    return calls


def filter_families(allowed):
    rules = seccomp.SyscallFilter(seccomp.ALLOW)
    for family in socket.AddressFamily:
        if family.name not in allowed:
            rules.add_rule(seccomp.ERRNO(errno.EAFNOSUPPORT), 'socket', seccomp.Arg(0, seccomp.EQ, family.value))
    rules.load()


def filter_calls(lines, errors):
    allowed = expand(['@default'])
    for line in lines:
        calls = expand(line.lstrip('~').split())
        allowed = allowed - calls if line.startswith('~') else allowed | calls
    rules = seccomp.SyscallFilter(seccomp.ERRNO(getattr(errno, errors[-1])) if errors else seccomp.KILL_PROCESS)
    for call in allowed:
        if seccomp.resolve_syscall(seccomp.Arch.NATIVE, call) >= 0:
            rules.add_rule(seccomp.ALLOW, call)
    rules.load()


if families := values('RestrictAddressFamilies'):
    filter_families(' '.join(families).split())
if filters := values('SystemCallFilter'):
    filter_calls(filters, values('SystemCallErrorNumber'))
os.execv(command[0], command)
