"""The real kubelet with containerd, and images that are made without a registry."""

import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import tarfile

from support import hierarchies, output_of, reserve_control_group, start_daemon, wait_for

# Pods reach this machine at the address of their bridge.
HOST = "10.99.0.1"
CONTAINERD = """
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "test.invalid/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "/run/cni-config"}
"""
NETWORK = {"cniVersion": "0.4.0", "name": "pods", "plugins": [
    {"type": "bridge", "bridge": "pods", "isGateway": True, "ipam": {"type": "host-local", "subnet": "10.99.0.0/24"}}]}


def isolate():
    """Keeps the kubelet from changing the machine. The tests have their own mount namespace."""
    output_of("mount", "-t", "tmpfs", "tmpfs", "/var/lib")
    os.mkdir("log")
    output_of("mount", "--bind", "log", "/var/log")
    for setting in ("vm/overcommit_memory", "vm/panic_on_oom", "kernel/panic", "kernel/panic_on_oops",
                    "kernel/keys/root_maxkeys", "kernel/keys/root_maxbytes"):
        copy = shutil.copyfile(f"/proc/sys/{setting}", f"/run/{os.path.basename(setting)}")
        output_of("mount", "--bind", copy, f"/proc/sys/{setting}")
    output_of("mount", "--make-rshared", "/")
    output_of("ip", "link", "add", "pods", "address", "02:00:00:00:00:01", "type", "bridge")
    output_of("ip", "address", "add", f"{HOST}/24", "dev", "pods")
    output_of("ip", "link", "set", "pods", "up")


def import_image(name, config, files=(), without="busybox"):
    """Makes an image of BusyBox and `files`, which are pairs of source and target. It lacks the program `without`."""
    with tarfile.open("layer.tar", "w", dereference=True) as layer:
        for source, target in [("/bin/busybox", "bin/busybox"), *files]:
            layer.add(source, target)
        for applet in set(output_of("/bin/busybox", "--list").split()) - {"busybox", without}:
            link = tarfile.TarInfo(f"bin/{applet}")
            link.type, link.linkname = tarfile.SYMTYPE, "busybox"
            layer.addfile(link)
        directory = tarfile.TarInfo("tmp")
        directory.type, directory.mode = tarfile.DIRTYPE, 0o1777
        layer.addfile(directory)
    digest = hashlib.sha256(pathlib.Path("layer.tar").read_bytes()).hexdigest()
    pathlib.Path("config.json").write_text(json.dumps({
        "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[os.uname().machine], "os": "linux",
        "config": {"Env": ["PATH=/bin"], **config}, "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]}}))
    pathlib.Path("manifest.json").write_text(json.dumps([{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]))
    output_of("tar", "-cf", "image.tar", "manifest.json", "config.json", "layer.tar")
    output_of("ctr", "--namespace", "k8s.io", "images", "import", "image.tar")


def start_kubelet(plane):
    group = reserve_control_group()
    for hierarchy in hierarchies():
        (hierarchy / group).mkdir()
    os.mkdir("/run/cni-config")
    pathlib.Path("/run/cni-config/pods.conflist").write_text(json.dumps(NETWORK))
    pathlib.Path("containerd.toml").write_text(CONTAINERD)
    start_daemon("containerd", "--config", "containerd.toml", "--root", os.path.abspath("containerd"))
    wait_for("containerd answers", lambda: subprocess.run(["ctr", "version"], capture_output=True).returncode == 0)
    import_image("test.invalid/pause:1", {"Cmd": ["sh", "-c", "trap exit TERM; while :; do sleep 1000 & wait; done"]})
    pathlib.Path("kubelet.json").write_text(json.dumps({
        "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
        "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
        "authorization": {"mode": "AlwaysAllow"}, "cgroupRoot": f"/{group}", "failSwapOn": False,
        "resolvConf": "", "makeIPTablesUtilChains": False, "imageGCHighThresholdPercent": 100, "oomScoreAdj": 0,
        "evictionHard": {"memory.available": "1Mi"}, "localStorageCapacityIsolation": True}))
    start_daemon("kubelet", "--config", "kubelet.json", "--kubeconfig", plane.admin_config, "--hostname-override", "real",
                 "--node-ip", HOST)
    start_daemon("kube-controller-manager", "--kubeconfig", plane.admin_config, "--leader-elect=false", "--secure-port=0",
                 "--service-account-private-key-file=tls.key", "--root-ca-file=tls.crt",
                 "--flex-volume-plugin-dir=/run/volume-plugins")

    def is_ready():
        conditions = (plane.call("GET", "/api/v1/nodes/real") or {}).get("status", {}).get("conditions", [])
        return any((condition["type"], condition["status"]) == ("Ready", "True") for condition in conditions)
    wait_for("the kubelet is ready", is_ready)
