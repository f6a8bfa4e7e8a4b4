"""Runs a Kubernetes cluster for KubernetesIT until its input ends.

Usage, as root: unshare --net --mount --pid --fork --kill-child --mount-proc python3 cluster.py FOLDER

etcd, API server, controllers and scheduler are real. The other files here replace kubelet, storage and network. All run in
the new namespaces, which have no route to anywhere else and end with this process.

FOLDER/images/TAG   must contain each image: its files in rootfs, and its configuration in config.json
FOLDER/kubeconfig   appears when the cluster is ready
FOLDER/logs         gets the output of all programs and containers
FOLDER/off/HOST     if the test creates this file, the host loses its power
"""

import json
import os
import secrets
import subprocess
import sys
import threading
import time
import traceback
from pathlib import Path

import streams
from api import Api, ApiError, run
from kubelet import Kubelet
from network import GATEWAY, Network
from storage import Storage

HOSTS = [f"host-{i}" for i in range(1, 8)]
API_PORT = 6443
KUBELET_PORT = 10250
ETCD = "http://127.0.0.1:2379"
START_SECONDS = 300
POLL_SECONDS = 0.7

ADMISSION = {
    "apiVersion": "apiserver.config.k8s.io/v1",
    "kind": "AdmissionConfiguration",
    "plugins": [{
        "name": "PodSecurity",
        "configuration": {
            "apiVersion": "pod-security.admission.config.k8s.io/v1",
            "kind": "PodSecurityConfiguration",
            "defaults": {"enforce": "restricted"},
        },
    }],
}


def start(folder, program, *arguments):
    with open(folder / "logs" / f"{program}.log", "w") as log:
        return subprocess.Popen([program, *arguments], stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def start_control_plane(folder):
    """Returns a client of the API server, and the processes."""
    state = folder / "control-plane"
    state.mkdir()
    run("mount", "-t", "tmpfs", "tmpfs", state)
    certificate, key, token = folder / "server.pem", folder / "server.key", secrets.token_hex(16)
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=test",
        "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate)
    (state / "tokens").write_text(f"{token},admin,admin,system:masters\n")
    (state / "admission.json").write_text(json.dumps(ADMISSION))
    kubeconfig = state / "kubeconfig"
    kubeconfig.write_text(json.dumps({
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "test",
        "clusters": [{"name": "test", "cluster": {
            "server": f"https://127.0.0.1:{API_PORT}", "certificate-authority": str(certificate)}}],
        "users": [{"name": "admin", "user": {"token": token}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}],
    }))

    processes = [
        start(folder, "etcd", f"--data-dir={state}/etcd", f"--listen-client-urls={ETCD}",
              f"--advertise-client-urls={ETCD}", "--listen-peer-urls=http://127.0.0.1:2380"),
        start(folder, "kube-apiserver", f"--etcd-servers={ETCD}", "--bind-address=127.0.0.1",
              f"--secure-port={API_PORT}", f"--advertise-address={GATEWAY}", "--service-cluster-ip-range=10.96.0.0/24",
              f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}", f"--token-auth-file={state}/tokens",
              "--authorization-mode=RBAC", f"--admission-control-config-file={state}/admission.json",
              "--service-account-issuer=https://127.0.0.1", f"--service-account-key-file={key}",
              f"--service-account-signing-key-file={key}",
              # The hosts send no heartbeats.
              "--disable-admission-plugins=TaintNodesByCondition",
              # streams.py knows WebSockets, but not SPDY.
              "--feature-gates=TranslateStreamCloseWebsocketRequests=false"),
    ]
    api = Api(API_PORT, certificate, token)
    end = time.monotonic() + START_SECONDS
    while not api.is_ready():
        require_running(processes)
        if time.monotonic() > end:
            sys.exit(f"The API server is not ready after {START_SECONDS} s")
        time.sleep(POLL_SECONDS)
    common = [f"--kubeconfig={kubeconfig}", "--leader-elect=false", "--secure-port=0"]
    processes.append(start(folder, "kube-controller-manager", *common, "--controllers=*,-node-lifecycle-controller"))
    processes.append(start(folder, "kube-scheduler", *common))
    return api, processes


def require_running(processes):
    for process in processes:
        if process.poll() is not None:
            sys.exit(f"{process.args[0]} has ended with code {process.returncode}")


def register_hosts(api):
    capacity = {"cpu": "4", "memory": "8Gi", "pods": "20"}
    for host in HOSTS:
        api.call("POST", "/api/v1/nodes", {
            "metadata": {"name": host, "labels": {"kubernetes.io/hostname": host}},
            "status": {
                "capacity": capacity,
                "allocatable": capacity,
                "conditions": [{"type": "Ready", "status": "True"}],
                "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
                "daemonEndpoints": {"kubeletEndpoint": {"Port": KUBELET_PORT}},
            },
        })


def end_with_input():
    sys.stdin.read()
    os._exit(0)


def end_after_failure(failure):
    traceback.print_exception(failure.exc_value)
    os._exit(1)


def main(folder):
    if os.getpid() != 1:
        sys.exit(__doc__)
    threading.excepthook = end_after_failure
    threading.Thread(target=end_with_input, daemon=True).start()
    for name in ("logs", "off"):
        (folder / name).mkdir(exist_ok=True)
    network = Network(folder)
    api, processes = start_control_plane(folder)
    register_hosts(api)
    storage = Storage(api, folder)
    kubelet = Kubelet(api, folder, network, storage)
    streams.serve(KUBELET_PORT, folder / "server.pem", folder / "server.key", kubelet)
    (folder / "kubeconfig").symlink_to(folder / "control-plane" / "kubeconfig")
    while True:
        require_running(processes)
        try:
            pods = api.list("/api/v1/pods")
            storage.update()
            network.update(api, pods)
            kubelet.update(pods)
        except ApiError as error:
            print(error, flush=True)  # such as an object that was deleted meanwhile
        time.sleep(POLL_SECONDS)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
