"""Network policies: whom they let through, and rules of a packet filter that make them hold on the node of the tests."""

import ipaddress


def selects(selector: dict, labels: dict) -> bool:
    """Whether a label selector matches; an empty one matches everything."""
    for name, value in selector.get("matchLabels", {}).items():
        if labels.get(name) != value:
            return False
    for rule in selector.get("matchExpressions", []):
        value = labels.get(rule["key"])
        matches = {
            "In": value in rule.get("values", []),
            "NotIn": value not in rule.get("values", []),
            "Exists": value is not None,
            "DoesNotExist": value is None,
        }[rule["operator"]]
        if not matches:
            return False
    return True


def names(selector: dict, home: dict, peer: dict) -> bool:
    """Whether an entry of `from` or `to` names a peer.

    A peer has the `labels` of a pod and those of its `namespace`, or it is an `ip` outside of the cluster. `home` are the
    labels of the policy's own namespace.
    """
    if "ipBlock" in selector:
        block = selector["ipBlock"]
        address = ipaddress.ip_address(peer["ip"]) if "ip" in peer else None
        return address is not None and (
            address in ipaddress.ip_network(block["cidr"])
            and not any(address in ipaddress.ip_network(hole) for hole in block.get("except", []))
        )
    if "labels" not in peer:
        return False
    if "namespaceSelector" in selector:
        if not selects(selector["namespaceSelector"], peer["namespace"]):
            return False
    elif peer["namespace"] != home:
        return False
    return selects(selector.get("podSelector", {}), peer["labels"])


def rules(objects: list[dict], cut: set[str]) -> str:
    """Rules for `nft -f` that replace earlier ones: what the policies of a cluster let pass between its pods.

    Kubernetes leaves this to a network plugin. Services have led to pods before (kube-proxy), and the node itself always gets
    through, for probes. Nothing reaches or leaves the addresses in `cut`, as if their node were off the network.
    """
    namespaces = {item["metadata"]["name"]: item["metadata"]["labels"] for item in objects if item["kind"] == "Namespace"}
    # Each kind is listed by a request of its own, so an object can be newer than the list of namespaces. The next round sees it.
    objects = [item for item in objects if item["metadata"].get("namespace") in namespaces]
    pods = [
        {
            "ip": item["status"]["podIP"],
            "labels": item["metadata"].get("labels", {}),
            "namespace": namespaces[item["metadata"]["namespace"]],
        }
        for item in objects
        if item["kind"] == "Pod" and item["status"].get("podIP") and item["status"]["phase"] in ("Pending", "Running")
    ]
    policies = [
        (namespaces[item["metadata"]["namespace"]], item["spec"]) for item in objects if item["kind"] == "NetworkPolicy"
    ]
    chains, jumps = [], [f"ip {side} {address} drop" for address in sorted(cut) for side in ("saddr", "daddr")]
    for direction, side, own, other in (("Ingress", "from", "daddr", "saddr"), ("Egress", "to", "saddr", "daddr")):
        for pod in pods:
            chosen = [
                (home, spec)
                for home, spec in policies
                if home == pod["namespace"] and direction in spec["policyTypes"] and selects(spec["podSelector"], pod["labels"])
            ]
            if chosen:
                name = f"{direction}-{pod['ip'].replace('.', '-')}"
                jumps.append(f"ip {own} {pod['ip']} jump {name}")
                passes = [
                    f"{peer} {port} return"
                    for home, spec in chosen
                    for rule in spec.get(direction.lower(), [])
                    for peer in _peers(rule.get(side, []), home, pods, other)
                    for port in [f"{it['protocol'].lower()} dport {it['port']}" for it in rule.get("ports", [])] or [""]
                ]
                chains.append((name, [*passes, "drop"]))
    hook = "type filter hook forward priority filter; policy accept;"
    chains.append(("forward", [hook, *jumps[: 2 * len(cut)], "ct state established,related accept", *jumps[2 * len(cut) :]]))
    text = "".join(f"  chain {name} {{\n    {chr(10).join(lines)}\n  }}\n" for name, lines in chains)
    # Naming the table first makes deleting it no error where there is none.
    return f"table ip policies\ndelete table ip policies\ntable ip policies {{\n{text}}}\n"


def _peers(selectors: list[dict], home: dict, pods: list[dict], side: str) -> list[str]:
    """What a packet's other end must be: nothing where everybody may, and no entry where nobody is there."""
    if not selectors:
        return [""]
    named = [pod["ip"] for pod in pods if any("ipBlock" not in it and names(it, home, pod) for it in selectors)]
    found = [f"ip {side} {{ {', '.join(named)} }}"] if named else []
    for selector in selectors:
        if "ipBlock" in selector:
            block = selector["ipBlock"]
            holes = f" ip {side} != {{ {', '.join(block['except'])} }}" if block.get("except") else ""
            found.append(f"ip {side} {block['cidr']}{holes}")
    return found
