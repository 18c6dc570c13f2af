"""Runs the programs of Examples/api with the code that standard tools generate."""
import os
import shutil
import sys
import urllib.request
from pathlib import Path

import pytest
from support import BUILD, REPOSITORY, checked_output, output_of, run

pytestmark = pytest.mark.usefixtures("api_cluster")

EXAMPLES = REPOSITORY / "Examples/api"
LAST_LINES = "4 completed, 1 failed\ncheck.3: checking 3\n"
# Debian's packages of gRPC are in a GOPATH.
GO_PACKAGES = "/usr/share/gocode"


def run_example(name):
    return output_of(sys.executable, EXAMPLES / name, env=dict(os.environ, PYTHONPATH=os.getcwd(), PYTHONDONTWRITEBYTECODE="1"))


def generate_client(path, *options):
    request = urllib.request.Request(os.environ["API_URL"] + path, headers={"Authorization": f"Bearer {os.environ['API_TOKEN']}"})
    with urllib.request.urlopen(request) as response:
        Path("openapi.json").write_bytes(response.read())
    # Formatting the generated code only costs time.
    Path("generator.yaml").write_text("post_hooks: []\n")
    generator = Path(sys.executable).with_name("openapi-python-client")
    ended = run(generator, "generate", "--path", "openapi.json", "--meta", "none", "--config", "generator.yaml", *options)
    return checked_output(ended) + ended.stderr


@pytest.mark.api
def test_a_generated_grpc_client_runs_a_job(generated_code):
    assert run_example("with_grpc.py").endswith(LAST_LINES)


@pytest.mark.api
def test_a_generated_http_client_runs_a_job():
    generate_client("/v1/openapi.json", "--fail-on-warning")
    assert run_example("with_openapi.py").endswith(LAST_LINES)


@pytest.mark.go
@pytest.mark.own_process
@pytest.mark.needs("go", "protoc", "protoc-gen-go", "protoc-gen-go-grpc", f"{GO_PACKAGES}/src/google.golang.org/grpc")
def test_a_generated_go_client_runs_a_job():
    package, protos = Path("go/src/reeve"), REPOSITORY / "proto"
    package.mkdir(parents=True)
    outputs = ["--go_out=.", "--go_opt=module=reeve", "--go-grpc_out=.", "--go-grpc_opt=module=reeve"]
    output_of("protoc", "-I", protos, *outputs, *protos.glob("reeve/api/v1/*.proto"), cwd=package)
    shutil.copy(EXAMPLES / "main.go", package)
    variables = dict(os.environ, GO111MODULE="off", GOPATH=f"{Path.cwd()}/go:{GO_PACKAGES}", GOCACHE=BUILD / "go-cache")
    # The first run compiles gRPC.
    assert output_of("go", "run", ".", cwd=package, env=variables, timeout=None).endswith(LAST_LINES)
