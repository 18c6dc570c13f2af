"""Imitations of the metadata services of AWS, Google Cloud and Azure. Each rejects requests that the real one rejects."""

import email.utils
import json
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Service:
    """A service on a free port. It announces the end of its machine while `deadline` is set."""

    def __init__(self):
        self.deadline = None
        # A status and a text that replace the answer about notices.
        self.fault = None
        self.polls = 0
        service = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                status, text = service.answer(self.command, self.path, self.headers)
                self.send_response(status)
                self.send_header("Content-Length", str(len(text.encode())))
                self.end_headers()
                self.wfile.write(text.encode())

            do_PUT = do_GET

            def log_message(self, *_):
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.handle_error = lambda *_: None
        self.host = f"127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def announce(self, seconds):
        self.deadline = time.time() + seconds

    def poll(self, status, text):
        self.polls += 1
        return self.fault or (status, text)

    def close(self):
        self.server.shutdown()
        self.server.server_close()


class AWS(Service):
    name, cause = "aws", "AWS will terminate the instance at "

    def environment(self):
        return {"AWS_EC2_METADATA_SERVICE_ENDPOINT": f"http://{self.host}"}

    def answer(self, method, path, headers):
        if (method, path) == ("PUT", "/latest/api/token"):
            return (200, "secret") if headers["X-aws-ec2-metadata-token-ttl-seconds"] else (400, "")
        if headers["X-aws-ec2-metadata-token"] != "secret":
            return 401, ""
        if path != "/latest/meta-data/spot/instance-action":
            return 404, ""
        if not self.deadline:
            return self.poll(404, "")
        end = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self.deadline))
        return self.poll(200, json.dumps({"action": "terminate", "time": end}))


class Google(Service):
    name, cause = "gcp", "Google Cloud will preempt the VM at "

    def environment(self):
        return {"GCE_METADATA_HOST": self.host}

    def answer(self, method, path, headers):
        if headers["Metadata-Flavor"] != "Google":
            return 403, ""
        if path != "/computeMetadata/v1/instance/preempted":
            return 404, ""
        return self.poll(200, "TRUE" if self.deadline else "FALSE")


class Azure(Service):
    name, cause = "azure", "Azure will evict the VM at "

    def environment(self):
        return {"AZURE_POD_IDENTITY_AUTHORITY_HOST": f"http://{self.host}"}

    def answer(self, method, path, headers):
        path, _, query = path.partition("?")
        if headers["Metadata"] != "true" or "api-version=" not in query:
            return 400, ""
        if path == "/metadata/instance/compute/name" and "format=text" in query:
            return 200, "spot_1"
        if path != "/metadata/scheduledevents":
            return 404, ""
        # The first two events must not interrupt this machine.
        events = [self.event("Freeze", "spot_1", time.time() + 10), self.event("Preempt", "spot_10", time.time() + 10)]
        if self.deadline:
            events.append(self.event("Preempt", "spot_1", self.deadline))
        return self.poll(200, json.dumps({"DocumentIncarnation": len(events), "Events": events}))

    @staticmethod
    def event(kind, machine, start):
        return {
            "EventId": "602d9444-d2cd-49c7-8624-8643e7171297",
            "EventStatus": "Scheduled",
            "EventType": kind,
            "ResourceType": "VirtualMachine",
            "Resources": [machine],
            "NotBefore": email.utils.formatdate(start, usegmt=True),
            "EventSource": "Platform",
            "DurationInSeconds": -1,
        }
