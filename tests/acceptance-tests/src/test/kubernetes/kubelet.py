"""Replaces the kubelets of all hosts and their container runtime. It runs pods with one container, as the chart has them."""

import base64
import http.client
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import threading
import time
from pathlib import Path

from api import ApiError, run

STEP_SECONDS = 0.25
FILES_SECONDS = 3
RESTART_SECONDS = 10

# A field that this file would ignore must not pass a test unnoticed.
UNKNOWN_IN_POD = {"initContainers", "hostNetwork", "hostAliases", "shareProcessNamespace"}
UNKNOWN_IN_CONTAINER = {"envFrom", "lifecycle", "workingDir"}


def now():
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


def expand(text, variables):
    """Replaces $(NAME) and $$, as Kubernetes does in commands and variables."""
    return re.sub(r"\$\$|\$\((\w+)\)", lambda it: variables.get(it[1], it[0]) if it[1] else "$", text)


class Kubelet:
    def __init__(self, api, folder, network, storage):
        self.api, self.folder, self.network, self.storage = api, folder, network, storage
        self.pods = {}

    def update(self, objects):
        present = {it["metadata"]["uid"]: it for it in objects if "nodeName" in it["spec"]}
        for uid, latest in present.items():
            if uid not in self.pods:
                self.pods[uid] = Pod(self, latest)
                self.pods[uid].start()
            self.pods[uid].latest = latest
        for uid in self.pods.keys() - present.keys():
            self.pods.pop(uid).is_gone = True

    def find(self, namespace, name):
        """Returns the pod if its container has started, or None."""
        started = [it for it in list(self.pods.values()) if it.starts]
        return next((it for it in started if (it.namespace, it.name) == (namespace, name)), None)


class Pod(threading.Thread):
    """Runs one pod from its first volume to its deletion."""

    def __init__(self, kubelet, latest):
        super().__init__(name=latest["metadata"]["name"], daemon=True)
        self.kubelet, self.api, self.latest, self.spec = kubelet, kubelet.api, latest, latest["spec"]
        self.namespace, self.uid = latest["metadata"]["namespace"], latest["metadata"]["uid"]
        self.path = f"/api/v1/namespaces/{self.namespace}/pods/{self.name}"
        self.folder = kubelet.folder / "pods" / self.uid
        self.log = kubelet.folder / "logs" / f"{self.name}.{self.uid[:8]}.log"
        (self.container,) = self.spec["containers"]
        self.image = kubelet.folder / "images" / self.container["image"].rpartition(":")[2]
        self.is_gone = False
        self.process = self.address = self.network = self.reported = None
        self.volumes, self.files = {}, {}
        self.starts = 0

    def run(self):
        if unknown := UNKNOWN_IN_POD & set(self.spec) | UNKNOWN_IN_CONTAINER & set(self.container):
            raise NotImplementedError(unknown)
        code = None
        while not self.must_stop() and not self.prepare():
            time.sleep(1)
        while not self.must_stop():
            code = self.run_container()
            policy = self.spec["restartPolicy"]
            if policy == "Never" or (policy == "OnFailure" and code == 0) or self.must_stop():
                break
            self.report("Running", {"waiting": {"reason": "CrashLoopBackOff"}})
            self.wait(self.must_stop, RESTART_SECONDS)
        self.kubelet.network.detach(self.uid)
        self.kubelet.storage.detach(self.uid)
        ended = {"terminated": {"exitCode": 137 if code is None else code, "finishedAt": now()}}
        while not self.is_gone:
            if not self.is_off():
                self.report("Succeeded" if code == 0 else "Failed", ended)
                if "deletionTimestamp" in self.latest["metadata"]:
                    self.tell("DELETE", self.path, {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})
            self.wait(lambda: self.is_gone, 1)

    def is_off(self):
        return (self.kubelet.folder / "off" / self.spec["nodeName"]).exists()

    def must_stop(self):
        return self.is_gone or self.is_off() or "deletionTimestamp" in self.latest["metadata"]

    @staticmethod
    def wait(condition, seconds):
        end = time.monotonic() + seconds
        while not condition() and time.monotonic() < end:
            time.sleep(STEP_SECONDS)

    def prepare(self):
        """Returns whether the pod has its volumes and its address."""
        try:
            self.write_files()
            claims = self.kubelet.storage.attach(self.latest)
        except ApiError as error:
            print(self.name, "waits:", error, flush=True)
            return False
        if claims is None:
            return False
        for volume in self.spec["volumes"]:
            folder = self.volumes[volume["name"]] = claims.get(volume["name"], self.folder / volume["name"])
            folder.mkdir(parents=True, exist_ok=True)
            if "emptyDir" in volume:
                folder.chmod(0o777)
            if self.group() and folder.stat().st_gid != self.group():
                run("chgrp", "-hR", self.group(), folder)
                run("chmod", "g+rwxs", folder)
        self.network, self.address = self.kubelet.network.attach(self.uid)
        self.report("Pending", {"waiting": {"reason": "ContainerCreating"}})
        return True

    def group(self):
        return self.spec["securityContext"].get("fsGroup", 0)

    def write_files(self):
        """Writes secrets and config maps. As in a real pod, all files of one change at once, through the link ..data."""
        base = f"/api/v1/namespaces/{self.namespace}"
        for volume in self.spec["volumes"]:
            if source := volume.get("secret"):
                data = self.api.call("GET", f"{base}/secrets/{source['secretName']}")["data"]
                files = {name: base64.b64decode(text) for name, text in data.items()}
            elif source := volume.get("configMap"):
                data = self.api.call("GET", f"{base}/configmaps/{source['name']}")["data"]
                files = {name: text.encode() for name, text in data.items()}
            else:
                continue
            if self.files.get(volume["name"]) != files:
                self.files[volume["name"]] = files
                folder, version = self.folder / volume["name"], f"..{time.time_ns()}"
                (folder / version).mkdir(parents=True)
                for name, content in files.items():
                    file = folder / version / name
                    file.write_bytes(content)
                    file.chmod(source["defaultMode"])
                    shutil.chown(file, 0, self.group())
                    if not (folder / name).is_symlink():
                        (folder / name).symlink_to(f"..data/{name}")
                (folder / "..new").symlink_to(version)
                (folder / "..new").rename(folder / "..data")

    def settings(self):
        return json.loads((self.image / "config.json").read_text())

    def variables(self):
        variables = dict(it.split("=", 1) for it in self.settings()["Env"]) | {"HOSTNAME": self.name}
        metadata = self.latest["metadata"]
        fields = {"metadata.name": self.name, "metadata.namespace": self.namespace}
        fields |= {f"metadata.labels['{key}']": value for key, value in metadata["labels"].items()}
        for it in self.container.get("env", []):
            source = it.get("valueFrom")
            variables[it["name"]] = fields[source["fieldRef"]["fieldPath"]] if source else expand(it["value"], variables)
        return variables

    def as_user(self, program, *options):
        """Returns the start of a command that runs without privileges, and only with the variables of the container."""
        user = self.spec["securityContext"] | self.container["securityContext"]
        return ["setpriv", "--no-new-privs", "env", "-i", *(f"{key}={value}" for key, value in self.variables().items()),
                shutil.which(program), *options, f"--setuid={user['runAsUser']}", f"--setgid={user['runAsGroup']}"]

    def start_container(self):
        root, settings, variables = self.folder / "root", self.settings(), self.variables()
        limits = self.folder / "cgroup"
        for folder in (root, limits):
            folder.mkdir(exist_ok=True)
        # The launcher looks for a limit. It is not enforced.
        (limits / "memory.max").write_text(self.container["resources"].get("limits", {}).get("memory", "max") + "\n")
        mounts = [(self.kubelet.network.names, "/dns", True), (limits, "/sys/fs/cgroup", True)]
        mounts += [(self.volumes[it["name"]], it["mountPath"], it.get("readOnly")) for it in self.container["volumeMounts"]]

        # The mount points are created in the image, which all its containers share.
        files = self.image / "rootfs"
        for place in ["/proc", "/dev", *(place for _, place, _ in mounts)]:
            (files / place[1:]).mkdir(parents=True, exist_ok=True)
        run("ln", "-sfn", "/dns/hosts", files / "etc/hosts")
        if not self.container["securityContext"].get("readOnlyRootFilesystem"):
            raise NotImplementedError("a root that can be written to")
        steps = [["mount", "--bind", "-o", "ro", files, root], ["mount", "-t", "proc", "proc", root / "proc"],
                 ["mount", "-t", "tmpfs", "tmpfs", root / "dev"], ["hostname", self.name]]
        steps += [["cp", "-a", "/dev/null", "/dev/random", "/dev/urandom", root / "dev"]]
        steps += [["mount", "--bind", "-o", "ro" if is_read_only else "rw", source, root / place[1:]]
                  for source, place, is_read_only in mounts]

        own = [expand(it, variables) for it in self.container.get("command", []) + self.container.get("args", [])]
        command = own if "command" in self.container else settings["Entrypoint"] + (own or settings["Cmd"])
        steps.append(["exec", *self.as_user("unshare", f"--root={root}", f"--wd={settings['WorkingDir']}"), *command])
        script = "\n".join(shlex.join(map(str, step)) for step in steps)
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(
                ["nsenter", f"--net={self.network}", "unshare", "--mount", "--uts", "--pid", "--fork", "sh", "-ec", script],
                stdin=subprocess.PIPE if self.container.get("stdin") else subprocess.DEVNULL, stdout=log, stderr=log)
        self.starts += 1
        # Until the mounts are complete, "kubectl exec" would run outside the container.
        self.wait(lambda: self.process.poll() is not None or self.is_in_image(), 60)

    def first_process(self):
        """Returns the process 1 of the container, or None."""
        try:
            return int(Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text())
        except (OSError, ValueError):
            return None

    def is_in_image(self):
        return Path(f"/proc/{self.first_process()}/root/dns/hosts").exists()

    def exec_command(self, command):
        """Returns the command that runs another one in the container."""
        return [*self.as_user("nsenter", f"--target={self.first_process()}", "--mount", "--uts", "--net", "--pid",
                              "--root", "--wd"), *command]

    def run_container(self):
        """Returns its exit code."""
        self.start_container()
        running = {"running": {"startedAt": now()}}
        startup, readiness, liveness = (Probe(self, kind) for kind in ("startup", "readiness", "liveness"))
        files_at = time.monotonic()
        while self.process.poll() is None and not self.must_stop() and not (startup.has_failed() or liveness.has_failed()):
            for probe in (readiness, liveness) if startup.is_good else (startup,):
                probe.run_if_due()
            self.report("Running", running, startup.is_good and readiness.is_good)
            if time.monotonic() - files_at > FILES_SECONDS:
                files_at = time.monotonic()
                try:
                    self.write_files()
                except ApiError as error:
                    print(self.name, "keeps its files:", error, flush=True)
            time.sleep(STEP_SECONDS)
        if not self.is_off():
            self.report("Running", running)
            self.signal(signal.SIGTERM)
            self.wait(lambda: self.process.poll() is not None, self.spec["terminationGracePeriodSeconds"])
        self.signal(signal.SIGKILL)
        code = self.process.wait()
        if self.process.stdin:
            self.process.stdin.close()
        return code if code >= 0 else 128 - code

    def signal(self, number):
        if pid := self.first_process():
            try:
                os.kill(pid, number)
            except ProcessLookupError:
                pass

    def report(self, phase, state, is_ready=False):
        if self.reported == (phase, state, is_ready):
            return
        conditions = [{"type": kind, "status": str(is_ready), "lastTransitionTime": now()}
                      for kind in ("Ready", "ContainersReady")]
        container = {"name": self.container["name"], "image": self.container["image"], "imageID": "", "state": state,
                     "ready": is_ready, "started": "running" in state, "restartCount": max(0, self.starts - 1)}
        status = {"phase": phase, "conditions": conditions, "containerStatuses": [container]}
        if self.address:
            status |= {"podIP": self.address, "podIPs": [{"ip": self.address}]}
        if self.tell("PATCH", self.path + "/status", {"metadata": {"uid": self.uid}, "status": status}):
            self.reported = (phase, state, is_ready)

    def tell(self, method, path, body):
        try:
            return self.api.call(method, path, body)
        except ApiError as error:
            print(self.name, error, flush=True)
            return None


class Probe:
    """An HTTP probe of a running container."""

    def __init__(self, pod, kind):
        self.pod, self.spec = pod, pod.container.get(kind + "Probe")
        self.is_good = self.spec is None
        self.failures = 0
        self.due = 0

    def has_failed(self):
        return self.spec is not None and self.failures >= self.spec["failureThreshold"]

    def run_if_due(self):
        if self.spec and time.monotonic() >= self.due:
            self.due = time.monotonic() + self.spec["periodSeconds"]
            self.failures = 0 if self.is_answered() else self.failures + 1
            self.is_good = self.failures == 0 or (self.is_good and not self.has_failed())

    def is_answered(self):
        request = self.spec["httpGet"]
        port = next(it["containerPort"] for it in self.pod.container["ports"] if it["name"] == request["port"])
        connection = http.client.HTTPConnection(self.pod.address, port, timeout=self.spec["timeoutSeconds"])
        try:
            connection.request("GET", request["path"])
            return 200 <= connection.getresponse().status < 400
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()
