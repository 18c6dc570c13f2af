"""The EC2 API of moto, with the behaviour of the real service that moto lacks, and with faults for each pool."""

import base64
import collections
import dataclasses
import re
import threading
import traceback

import access
from access import ACCOUNT
from api_model import Rejected, parse
from moto.core.request import Request as MotoRequest
from moto.ec2 import ec2_backends
from moto.ec2.responses import EC2Response
from werkzeug.wrappers import Request, Response

REGION = "eu-west-1"
IMAGE_PARAMETER = "/aws/service/ami-amazon-linux-latest/al2023-ami-kernel-default-x86_64"


@dataclasses.dataclass
class Faults:
    # The code of the error for all launches, and the number of instances that can still be started.
    error: str = None
    capacity: int = 1000
    # This many requests are throttled, and this many don't know their new launch template.
    throttled: int = 0
    late_templates: int = 0
    # Every second list omits the instances.
    flickers: bool = False
    # Each instance ends at once, for this reason.
    dies_of: str = None
    # The client token of this key was used long ago.
    known_key: str = None
    # A function that runs after a launch, before the answer is sent.
    before_answer: object = None


@dataclasses.dataclass
class Launch:
    """The settings of an instance, from its request and its template."""

    id: str
    action: str
    request: dict
    settings: dict
    tags: dict

    @property
    def user_data(self):
        return base64.b64decode(str(self.settings["UserData"]))


class EC2:
    """A WSGI application. It calls `boot` with each launch, and `halt` with the ID of each terminated instance."""

    def __init__(self, boot, halt):
        self.boot, self.halt = boot, halt
        self.backend = ec2_backends[ACCOUNT][REGION]
        self.faults = collections.defaultdict(Faults)
        self.launches, self.tokens, self.crashes = [], {}, []
        self.lists = collections.Counter()
        self.lock = threading.RLock()
        # moto needs seconds for its first answer.
        self.moto({"Action": "DescribeInstances", "Version": "2016-11-15"})

    def __call__(self, environ, start_response):
        request = Request(environ)
        request.get_data()
        form, faults = request.form.to_dict(), self.faults[pool_of(request.form)]
        try:
            with self.lock:
                status, body = 200, self.answer(request, form, faults)
            if form["Action"] in ("RunInstances", "CreateFleet") and faults.before_answer:
                faults.before_answer()
        except Rejected as error:
            status = error.status
            body = f"<Response><Errors><Error><Code>{error.code}</Code><Message>{error.message}</Message></Error></Errors></Response>"
        except Exception:
            self.crashes.append(traceback.format_exc())
            raise
        return Response(body, status, content_type="text/xml")(environ, start_response)

    def answer(self, request, form, faults):
        action, (key, region) = form["Action"], access.key_and_region(request)
        access.authenticate(request, action)
        parsed = parse(form)
        if faults.throttled:
            faults.throttled -= 1
            raise Rejected("RequestLimitExceeded", "Request limit exceeded.", 503)
        self.authorize(key, action, parsed)
        if action in ("RunInstances", "CreateFleet"):
            return self.launch(key, form, parsed, faults)
        if action == "DescribeInstances":
            return self.describe_instances(form, faults)
        if action == "DescribeInstanceTypes":
            # moto has the offers of each region, but answers with the types of all.
            offered = {each["InstanceType"] for each in ec2_backends[ACCOUNT][region].describe_instance_type_offerings()}
            form = {name: value if ".Value." not in name or value in offered else "none" for name, value in form.items()}
        body = self.moto(form, region)
        if action == "TerminateInstances":
            for id in parsed["InstanceIds"]:
                self.halt(id)
        return body

    def authorize(self, key, action, parsed):
        if parsed.get("TagSpecifications"):
            access.require(key, "ec2:CreateTags", context={"ec2:CreateAction": action})
        if action == "TerminateInstances":
            resources = self.backend.get_multi_instances_by_id(parsed["InstanceIds"])
            if len(resources) < len(parsed["InstanceIds"]):
                raise Rejected("InvalidInstanceID.NotFound", "The instance ID does not exist")
            ids = parsed["InstanceIds"]
        else:
            ids = [parsed["LaunchTemplateId"]] if action == "DeleteLaunchTemplate" else [None]
        for id in ids:
            tags = self.backend.tags[id] if id else {}
            access.require(key, f"ec2:{action}", context={f"aws:ResourceTag/{name}": value for name, value in tags.items()})

    def moto(self, form, region=REGION):
        url = f"https://ec2.{region}.amazonaws.com"
        status, _, body = EC2Response.dispatch(MotoRequest.from_values(method="POST", base_url=url, data=form))
        body = body.decode() if isinstance(body, bytes) else body
        if status != 200:
            raise Rejected(*(re.search(f"<{name}>(.*?)</{name}>", body, re.S)[1] for name in ["Code", "Message"]), status)
        return body

    def describe_instances(self, form, faults):
        self.lists[pool_of(form)] += "NextToken" not in form
        if faults.flickers and self.lists[pool_of(form)] % 2:
            return "<DescribeInstancesResponse><reservationSet/></DescribeInstancesResponse>"
        # EC2 may return fewer results than a page can have, and the first page may be empty.
        if "NextToken" not in form:
            return "<DescribeInstancesResponse><reservationSet/><nextToken>first</nextToken></DescribeInstancesResponse>"
        return self.moto({**{name: value for name, value in form.items() if value != "first"}, "MaxResults": "2"})

    def launch(self, key, form, parsed, faults):
        earlier, answer = self.tokens.get(parsed["ClientToken"], (parsed, None))
        if earlier != parsed or parsed["ClientToken"].endswith(f"-{faults.known_key}"):
            raise Rejected("IdempotentParameterMismatch", "Arguments on this idempotent request are inconsistent")
        if answer:
            return answer
        if faults.late_templates:
            faults.late_templates -= 1
            raise Rejected("InvalidLaunchTemplateId.NotFound", "The specified launch template does not exist.")
        settings, is_fleet = self.settings(parsed), form["Action"] == "CreateFleet"
        if settings["ImageId"].startswith("resolve:ssm:"):
            assert settings["ImageId"] == f"resolve:ssm:{IMAGE_PARAMETER}"
            for action in ["ssm:GetParameter", "ssm:GetParameters"]:
                access.require(key, action, f"arn:aws:ssm:{REGION}::parameter{IMAGE_PARAMETER}")
        if profile := settings.get("IamInstanceProfile"):
            role = f"arn:aws:iam::{ACCOUNT}:role/{profile['Name']}"
            access.require(key, "iam:PassRole", role, {"iam:PassedToService": "ec2.amazonaws.com"})
        wanted = parsed["TargetCapacitySpecification"]["TotalTargetCapacity"] if is_fleet else parsed["MaxCount"]
        count = 0 if faults.error else min(wanted, faults.capacity)
        if count < parsed.get("MinCount", 1):
            return refuse(faults.error or "InsufficientInstanceCapacity", is_fleet)
        faults.capacity -= count
        # moto starts MinCount instances, and EC2 up to MaxCount.
        body = self.moto({**form, "TargetCapacitySpecification.TotalTargetCapacity" if is_fleet else "MinCount": str(count)})
        self.tokens[parsed["ClientToken"]] = parsed, body
        for id in sorted(set(re.findall(r">(i-[0-9a-f]+)<", body))):
            self.launches.append(Launch(id, form["Action"], parsed, settings, dict(self.backend.tags[id])))
            if faults.dies_of:
                self.backend.terminate_instances([id])
                self.backend.get_instance(id).state_reason.message = faults.dies_of
            else:
                self.boot(self.launches[-1])
        return body

    def settings(self, parsed):
        """A request takes precedence over its template."""
        config = parsed.get("LaunchTemplateConfigs", [{}])[0]
        reference = config.get("LaunchTemplateSpecification") or parsed.get("LaunchTemplate")
        if not reference:
            return parsed
        name, id = reference.get("LaunchTemplateName"), reference.get("LaunchTemplateId")
        found = [each for each in self.backend.launch_templates.values() if each.name == name or each.id == id]
        if not found:
            raise Rejected("InvalidLaunchTemplateName.NotFoundException", f"The launch template {name} does not exist.")
        settings = {**found[0].get_version(reference["Version"]).data, **config.get("Overrides", [parsed])[0]}
        return {**settings, "UserData": reference.get("LaunchTemplateSpecificationUserData", settings.get("UserData"))}

    def end(self, id):
        """Terminates an instance without a request."""
        with self.lock:
            self.backend.terminate_instances([id])
            self.halt(id)

    def launches_of(self, pool):
        return [each for each in self.launches if each.tags["reeve:pool"] == pool]


def pool_of(form):
    """The pool that a request names in a tag or a filter."""
    for name, value in form.items():
        if value in ("reeve:pool", "tag:reeve:pool"):
            return form.get(re.sub("Key$", "Value", re.sub("Name$", "Value.1", name)))


def refuse(code, is_fleet):
    """A fleet succeeds with an error for each type and subnet. Its first zone doesn't have the type."""
    if not is_fleet:
        raise Rejected(code, "The launch has failed.", 500 if code.startswith("Insufficient") else 400)
    errors = "".join(
        f"<item><errorCode>{each}</errorCode><errorMessage>No.</errorMessage></item>" for each in ["Unsupported", code]
    )
    return f"<CreateFleetResponse><errorSet>{errors}</errorSet><fleetInstanceSet/></CreateFleetResponse>"
