"""A stand-in for the kubelet. It runs nothing: the tests choose the states and the output of each pod."""

import collections
import http.server
import ssl
import threading
import time
import urllib.parse

from control_plane import PODS

PORT = 10250


class ScriptedKubelet:
    def __init__(self, plane):
        self.plane = plane
        # The lines of each pod, with their timestamps.
        self.logs = collections.defaultdict(list)
        self.ended = set()
        server = http.server.ThreadingHTTPServer(("127.0.0.1", PORT), LogHandler)
        server.kubelet = self
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("tls.crt", "tls.key")
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        plane.call("POST", "/api/v1/nodes", {"metadata": {"name": "scripted"}, "status": {
            "capacity": {"cpu": "64", "memory": "64Gi", "pods": "110", "nvidia.com/gpu": "4"},
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": PORT}},
        }})

    def report(self, name, phase, state, sidecar=None, **status):
        container = {"name": "task", "image": "image", "imageID": "", "ready": False, "restartCount": 0, "state": state}
        containers = [container] + ([{**container, "name": "sidecar", "state": sidecar}] if sidecar else [])
        self.plane.call("PATCH", f"{PODS}/{name}/status",
                        {"status": {"phase": phase, "containerStatuses": containers, **status}})

    def keep_waiting(self, name, reason, message):
        self.report(name, "Pending", {"waiting": {"reason": reason, "message": message}})

    def start(self, name):
        self.report(name, "Running", {"running": {}})

    def write(self, name, line, nanoseconds):
        self.logs[name].append(b"2026-01-01T00:00:00.%09dZ %s" % (nanoseconds, line))

    def end(self, name, code, reason="Error", message="", status=None):
        self.ended.add(name)
        terminated = {"exitCode": code, "reason": reason, "message": message}
        # A real kubelet can report the container's end before the phase and the reason of the pod.
        self.report(name, "Running", {"terminated": terminated})
        self.report(name, "Failed" if code else "Succeeded", {"terminated": terminated}, **(status or {}))

    def confirm_deletion(self, name):
        self.ended.add(name)
        self.plane.call("DELETE", f"{PODS}/{name}", {"gracePeriodSeconds": 0})


class LogHandler(http.server.BaseHTTPRequestHandler):
    """Serves /containerLogs/NAMESPACE/POD/CONTAINER. All lines are of the same second, so `sinceTime` leaves out none."""

    def do_GET(self):
        url = urllib.parse.urlparse(self.path)
        name, kubelet = url.path.split("/")[3], self.server.kubelet
        self.send_response(200)
        self.end_headers()
        sent = 0
        try:
            while True:
                is_last = "follow=true" not in url.query or name in kubelet.ended
                for line in kubelet.logs[name][sent:]:
                    self.wfile.write(line)
                    sent += 1
                if is_last:
                    return
                time.sleep(0.02)
        except OSError:
            pass

    def log_message(self, *arguments):
        pass
