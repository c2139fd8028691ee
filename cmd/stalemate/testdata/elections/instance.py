"""An instance that leads while it has the highest numbered directory, and keeps touching it. It exits a second
after it was replaced."""
import os
import sys
import time

terms = sys.argv[1]
os.makedirs(terms + "/0", exist_ok=True)


def newest():
    return max(map(int, os.listdir(terms)))


def campaign():
    while True:
        term = newest()
        if time.time() - os.stat(f"{terms}/{term}").st_mtime > 1.5:
            try:
                os.mkdir(f"{terms}/{term + 1}")
                return term + 1
            except FileExistsError:
                pass
        time.sleep(0.05)


print("started with", sys.argv[2:])
token = campaign()
print("became leader")
late = 0
while late < 20:
    print("worked with token", token)
    os.utime(f"{terms}/{token}")
    late += newest() != token
    time.sleep(0.05)
sys.exit(1)
