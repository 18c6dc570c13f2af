"""A container can open only the GPUs of its task, even if it mounts the others."""

import images
import machine
import pytest
from hostile import stand_in_gpus
from hostile.strangers import Site
from support import BASE, wait_for

pytestmark = [pytest.mark.isolated, pytest.mark.long]


def case(name):
    marks = [getattr(pytest.mark, name), pytest.mark.needs(*machine.NEEDS[name])]
    # Two services of Podman would share their control groups.
    return pytest.param(name, marks=marks + [pytest.mark.alone] * (name == "podman"))


@pytest.fixture(scope="module", params=[case(name) for name in machine.NEEDS if name != "example"])
def driver(request):
    stand_in_gpus.create(2)
    machine.prepare(request.param)
    machine.imitate_gpu_toolkit()
    return request.param


def test_a_container_and_its_guests_open_only_their_own_gpus(driver):
    image, _ = machine.start_registries()[0].push("busybox", images.make_busybox(BASE / "busybox"))
    if driver in machine.WITH_DAEMON:
        machine.Daemon(driver)
    user = Site().open("--nodes=1", "--cpus=2", "--resource=gpu=[1]").eve
    # The stand-in for the toolkit adds no devices.
    probe = stand_in_gpus.probe("/mnt" if driver in machine.WITH_DAEMON else "/dev")
    container = ["--driver", driver, "--image", image, "--mount=/dev:/mnt"]
    assert user.reeve("run", *container, "--", *probe) in ["-1\n", "nvidiactl -1\n"]
    job = user.submit(*container, "--gpus=1", "--", "sh", "-c", f"{probe[-1]}; sleep 999")
    assert wait_for("the output", lambda: user.try_reeve("logs", job).stdout) == "nvidia1 nvidiactl 0\n"
    assert user.reeve("exec", job, "--", *probe) == "nvidia1 nvidiactl 0\n"
