"""Replaces the network plug-in and DNS: each pod gets a new address, the rules of its policies, and a file of host names."""

import itertools
import threading

from api import run

GATEWAY = "10.244.0.1"


def matches(selector, metadata):
    if "matchExpressions" in selector:
        raise NotImplementedError(selector)
    return selector.get("matchLabels", {}).items() <= metadata.get("labels", {}).items()


class Network:
    def __init__(self, folder):
        self.names = folder / "dns"
        self.names.mkdir()
        self.numbers = itertools.count(2)
        self.lock = threading.Lock()
        # For the uid of each pod: its namespace of the network, and its present rules.
        self.namespaces = {}
        self.rules = {}
        run("mount", "-t", "tmpfs", "tmpfs", "/run")  # for the names of the namespaces
        run("ip", "-batch", "-", text=f"""link set lo up
            link add pods type bridge
            address add {GATEWAY}/16 dev pods
            link set pods up
            """)

    def attach(self, uid):
        """Returns the file of a new namespace, and its address. It admits nobody until the next update."""
        number = next(self.numbers)
        name, address = f"pod{number}", f"10.244.{number // 200}.{number % 200 + 2}"
        run("ip", "-batch", "-", text=f"""netns add {name}
            link add {name} type veth peer name eth0 netns {name}
            link set {name} master pods up
            """)
        run("ip", "netns", "exec", name, "iptables", "-P", "INPUT", "DROP")
        run("ip", "-netns", name, "-batch", "-", text=f"""link set lo up
            address add {address}/16 dev eth0
            link set eth0 up
            """)
        with self.lock:
            self.namespaces[uid] = name
        return f"/run/netns/{name}", address

    def detach(self, uid):
        with self.lock:
            name = self.namespaces.pop(uid, None)
            if name:
                run("ip", "link", "delete", name)
                run("ip", "netns", "delete", name)

    def update(self, api, pods):
        self.write_names(api.list("/apis/discovery.k8s.io/v1/endpointslices"))
        policies = api.list("/apis/networking.k8s.io/v1/networkpolicies")
        with self.lock:
            for pod in pods:
                uid = pod["metadata"]["uid"]
                rules = firewall(pod, policies, pods)
                if uid in self.namespaces and self.rules.get(uid) != rules:
                    run("ip", "netns", "exec", self.namespaces[uid], "iptables-restore", text=rules)
                    self.rules[uid] = rules

    def write_names(self, slices):
        """The name of a service leads directly to its ready pods, because there is no kube-proxy."""
        lines = ["127.0.0.1 localhost"]
        for part in slices:
            service = part["metadata"]["labels"]["kubernetes.io/service-name"] + "." + part["metadata"]["namespace"]
            for endpoint in part.get("endpoints") or []:
                if endpoint["conditions"].get("ready"):
                    names = [service] + ([f"{endpoint['hostname']}.{service}"] if "hostname" in endpoint else [])
                    lines += [f"{endpoint['addresses'][0]} {name}.svc.cluster.local {name}" for name in names]
        draft = self.names / "hosts.new"
        draft.write_text("\n".join(lines) + "\n")
        draft.rename(self.names / "hosts")


def firewall(pod, policies, pods):
    """Returns the rules for the input of a pod. All pods of the test are in one namespace, so no other one is admitted."""
    namespace = pod["metadata"]["namespace"]
    policies = [it["spec"] for it in policies
                if it["metadata"]["namespace"] == namespace and matches(it["spec"]["podSelector"], pod["metadata"])]
    ports = {port["name"]: port["containerPort"] for it in pod["spec"]["containers"] for port in it.get("ports", [])}
    admitted = ["-i lo", f"-s {GATEWAY}", "-p tcp ! --syn"]
    for rule in (rule for policy in policies for rule in policy.get("ingress", [])):
        selectors = [peer["podSelector"] for peer in rule["from"] if set(peer) == {"podSelector"}]
        for other in pods:
            if "podIP" in other["status"] and any(matches(it, other["metadata"]) for it in selectors):
                admitted += [f"-s {other['status']['podIP']} -p tcp --dport {ports.get(it['port'], it['port'])}"
                             for it in rule["ports"]]
    lines = [f"-A INPUT {it} -j ACCEPT" for it in admitted]
    return "\n".join(["*filter", f":INPUT {'DROP' if policies else 'ACCEPT'} [0:0]", *lines, "COMMIT", ""])
