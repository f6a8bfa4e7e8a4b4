"""Replaces the storage driver. Each volume is a folder in FOLDER/volumes.

A volume of the default class "local" belongs to the host of its first pod. One of the class "network" can be used on any
host, but on one at a time.
"""

import shutil
import threading

PROVISIONER = "holdfast.test/folders"


class Storage:
    def __init__(self, api, folder):
        self.api = api
        self.folder = folder / "volumes"
        self.lock = threading.Lock()
        # For the uid of each pod: its host and its volumes.
        self.users = {}
        for name, mode in (("local", "WaitForFirstConsumer"), ("network", "Immediate")):
            default = {"storageclass.kubernetes.io/is-default-class": str(name == "local").lower()}
            api.call("POST", "/apis/storage.k8s.io/v1/storageclasses", {
                "metadata": {"name": name, "annotations": default},
                "provisioner": PROVISIONER,
                "volumeBindingMode": mode,
            })

    def update(self):
        volumes = {it["metadata"]["name"]: it for it in self.api.list("/api/v1/persistentvolumes")}
        for claim in self.api.list("/api/v1/persistentvolumeclaims"):
            name = "pvc-" + claim["metadata"]["uid"]
            host = claim["metadata"].get("annotations", {}).get("volume.kubernetes.io/selected-node")
            if name not in volumes and (host or claim["spec"].get("storageClassName") == "network"):
                self.create(name, claim, host)
        for name, volume in volumes.items():
            if volume["status"].get("phase") == "Released":
                self.api.call("DELETE", f"/api/v1/persistentvolumes/{name}")
                shutil.rmtree(self.folder / name, ignore_errors=True)

    def create(self, name, claim, host):
        (self.folder / name / "lost+found").mkdir(mode=0o700, parents=True, exist_ok=True)
        spec = {
            "capacity": claim["spec"]["resources"]["requests"],
            "accessModes": claim["spec"]["accessModes"],
            "storageClassName": claim["spec"]["storageClassName"],
            "claimRef": {key: claim["metadata"][key] for key in ("namespace", "name", "uid")},
            "hostPath": {"path": str(self.folder / name)},
        }
        if host:
            on_host = {"key": "kubernetes.io/hostname", "operator": "In", "values": [host]}
            spec["nodeAffinity"] = {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_host]}]}}
        self.api.call("POST", "/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": spec})

    def attach(self, pod):
        """Returns the folder for each claim of a pod, or None while another host uses one of them."""
        folders = {}
        for volume in pod["spec"].get("volumes", []):
            if "persistentVolumeClaim" in volume:
                claims = f"/api/v1/namespaces/{pod['metadata']['namespace']}/persistentvolumeclaims/"
                claim = self.api.call("GET", claims + volume["persistentVolumeClaim"]["claimName"])
                folders[volume["name"]] = self.folder / claim["spec"]["volumeName"]
        host, wanted = pod["spec"]["nodeName"], set(folders.values())
        with self.lock:
            if any(other != host and used & wanted for other, used in self.users.values()):
                return None
            self.users[pod["metadata"]["uid"]] = (host, wanted)
        return folders

    def detach(self, uid):
        with self.lock:
            self.users.pop(uid, None)
