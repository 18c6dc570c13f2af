"""Reads requests to EC2 strictly, by botocore's model of the API. moto ignores parameters that it doesn't know."""

import base64
import re

import botocore.session
from botocore.validate import ParamValidator

MODEL = botocore.session.get_session().get_service_model("ec2")


class Rejected(Exception):
    """An error answer of EC2."""

    def __init__(self, code, message, status=400):
        super().__init__(message)
        self.code, self.message, self.status = code, message, status


def parse(form):
    """Returns the parameters as boto3 would take them."""
    form = dict(form)
    shape = MODEL.operation_model(form.pop("Action")).input_shape
    if form.pop("Version") != MODEL.api_version:
        raise Rejected("NoSuchVersion", "The requested version does not exist")
    request = take(shape, "", form) or {}
    if form:
        raise Rejected("UnknownParameter", f"The parameter {min(form)} is not recognized")
    report = ParamValidator().validate(request, shape)
    if report.has_errors():
        raise Rejected("MissingParameter", report.generate_report())
    if len(request.get("ClientToken", "")) > 64:
        raise Rejected("InvalidParameterValue", "The client token is too long")
    return request


def take(shape, path, form):
    """Removes the value at a path from the form. None: it has none."""
    if not any(name == path or name.startswith(path + ".") or not path for name in form):
        return None
    if shape.type_name == "structure":
        values = {
            name: take(member, f"{path}.{key_of(name, member)}".lstrip("."), form) for name, member in shape.members.items()
        }
        return {name: value for name, value in values.items() if value is not None}
    if shape.type_name == "list":
        items = []
        while (item := take(shape.member, f"{path}.{len(items) + 1}", form)) is not None:
            items.append(item)
        return items
    text = form.pop(path)
    if (
        getattr(shape, "enum", None)
        and text not in shape.enum
        or shape.type_name == "boolean"
        and text not in ("true", "false")
    ):
        raise Rejected("InvalidParameterValue", f"Invalid value '{text}' for {path}")
    if re.search("UserData$", path) and len(base64.b64decode(text, validate=True)) > 16384:
        raise Rejected("InvalidParameterValue", "User data is limited to 16384 bytes")
    return {"integer": int, "long": int, "double": float, "boolean": "true".__eq__}.get(shape.type_name, str)(text)


def key_of(name, member):
    """The rule of botocore's EC2Serializer."""
    name = member.serialization.get("name", name)
    return member.serialization.get("queryName", name[0].upper() + name[1:])
