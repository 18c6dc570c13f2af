"""The accounts of the tests. The master's role has exactly the IAM policy of the manual."""

import json
import re
from fnmatch import fnmatchcase
from pathlib import Path

from api_model import Rejected
from moto.core import DEFAULT_ACCOUNT_ID as ACCOUNT
from moto.core.exceptions import AccessDeniedError, AuthFailureError
from moto.iam import iam_backends
from moto.iam.access_control import IAMRequest
from moto.sts import sts_backends

GUIDE = Path(__file__).resolve().parents[3] / "Sources/Manual/operators/aws.md"
POLICY = json.loads(re.search(r"^```json\n(.*?)^```", GUIDE.read_text(), re.S | re.M)[1])
IAM = iam_backends[ACCOUNT]["aws"]

policies = {}
expired_keys = set()
used_actions = set()


def listed(value):
    return value if isinstance(value, list) else [value]


def make_role(name, without=None):
    """Makes a role with an instance profile, and returns temporary credentials for it."""
    statements = [{**each, "Action": [a for a in listed(each["Action"]) if a != without]} for each in POLICY["Statement"]]
    role = IAM.create_role(name, "{}", "/", None, "", [], "3600")
    IAM.create_instance_profile(name, "/", [name])
    # moto knows neither conditions nor the resources of EC2, so `require` checks them.
    plain = [{"Effect": "Allow", "Action": each["Action"], "Resource": "*"} for each in statements if each["Action"]]
    IAM.put_role_policy(name, "reeve", json.dumps({**POLICY, "Statement": plain}))
    session = sts_backends[ACCOUNT]["aws"].assume_role("eu-west-1", "test", role.arn, None, 3600, None)
    policies[session.access_key_id] = statements
    return {
        "AccessKeyId": session.access_key_id,
        "SecretAccessKey": session.secret_access_key,
        "Token": session.session_token,
    }


def key_and_region(request):
    key, _, region, *_ = re.search("Credential=([^,]*)", request.headers["Authorization"])[1].split("/")
    return key, region


def authenticate(request, action):
    """Lets moto check the signature, the session token and the action."""
    try:
        check = IAMRequest(ACCOUNT, request.method, request.path, {}, request.get_data(), dict(request.headers), action)
        check.check_signature()
        check.check_action_permitted("*")
    except AuthFailureError:
        raise Rejected("AuthFailure", "AWS was not able to validate the provided access credentials", 401) from None
    except AccessDeniedError:
        raise unauthorized(f"ec2:{action}") from None
    if key_and_region(request)[0] in expired_keys:
        raise Rejected("RequestExpired", "Request has expired.")


def require(key, action, resource="*", context=None):
    """Checks one permission, also one that a request only implies. `context` has the values for conditions."""
    for statement in policies[key]:
        conditions = [item for test in statement.get("Condition", {}).values() for item in test.items()]
        assert statement["Effect"] == "Allow" and set(statement.get("Condition", {})) <= {"StringEquals", "StringLike"}
        if (
            action in statement["Action"]
            and any(fnmatchcase(resource, pattern) for pattern in listed(statement["Resource"]))
            and all(
                name in (context or {}) and any(fnmatchcase(context[name], p) for p in listed(patterns))
                for name, patterns in conditions
            )
        ):
            return used_actions.add(action)
    raise unauthorized(action)


def unauthorized(action):
    user = f"arn:aws:sts::{ACCOUNT}:assumed-role/master/test"
    text = f"You are not authorized to perform this operation. User: {user} is not authorized to perform: {action} on resource: *"
    return Rejected("UnauthorizedOperation", f"{text} Encoded authorization failure message: {'x' * 800}", 403)
