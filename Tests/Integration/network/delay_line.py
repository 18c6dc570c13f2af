"""Delays and drops the packets that are routed to a TUN device. Many kernels of virtual machines lack netem.

usage: delay_line.py DEVICE DELAY JITTER LOSS, with times in seconds. As with netem, jitter reorders packets.
"""

import fcntl
import heapq
import os
import random
import select
import struct
import sys
import time

TUNSETIFF, TUNSETOFFLOAD = 0x400454CA, 0x400454D0
IFF_TUN, IFF_NO_PI, IFF_VNET_HDR = 0x1, 0x1000, 0x4000
TUN_F_CSUM, TUN_F_TSO4 = 0x1, 0x2


def forward(name, delay, jitter, loss):
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI | IFF_VNET_HDR))
    if not jitter and not loss:
        # Packets of 64 KiB keep this program from limiting the throughput.
        fcntl.ioctl(device, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4)
    packets = []
    while True:
        if select.select([device], [], [], max(0, packets[0][0] - time.monotonic()) if packets else None)[0]:
            packet = os.read(device, 70_000)
            if random.random() >= loss:
                heapq.heappush(packets, (time.monotonic() + delay + random.uniform(-jitter, jitter), packet))
        while packets and packets[0][0] <= time.monotonic():
            os.write(device, heapq.heappop(packets)[1])


if __name__ == "__main__":
    forward(sys.argv[1], *map(float, sys.argv[2:]))
