"""Uses a host through the client that openapi-python-client made of its openapi.json: ADDRESS KEY."""

import io
import sys

from client import AuthenticatedClient
from client.api.inquiries import (
    get_v1_inquiries_id,
    get_v1_inquiries_id_events,
    get_v1_inquiries_id_findings,
    post_v1_inquiries,
)
from client.api.plugins import get_v1_plugins, post_v1_plugins
from client.api.tenants import get_v1_tenants_name, post_v1_tenants
from client.models import InquiryStatus, ManifestBody, NewTenant
from client.types import File

host = AuthenticatedClient(base_url=sys.argv[1], token=sys.argv[2], raise_on_unexpected_status=True)
post_v1_tenants.sync(client=host, body=NewTenant.from_dict({"name": "lab", "description": "A laboratory"}))
assert get_v1_tenants_name.sync("lab", client=host).description == "A laboratory"
assert any(plugin.name == "echo" for plugin in get_v1_plugins.sync(client=host).items)
assert "File" in str(post_v1_plugins.sync.__annotations__["body"])
assert post_v1_plugins.sync(client=host, body=File(io.BytesIO(b"no component"))).status == 422

manifest = {
    "version": "1.0",
    "id": "generated",
    "name": "By a generated client",
    "metadata": {"author": "Tests"},
    "protocol": {"type": "sequential", "phases": ["execution"]},
    "instruments": [{"type": "thermal-probe", "id": "one"}],
}
submitted = post_v1_inquiries.sync(client=host, body=ManifestBody.from_dict(manifest))
assert "event: end" in get_v1_inquiries_id_events.sync(submitted.id, client=host)
assert get_v1_inquiries_id.sync(submitted.id, client=host).status == InquiryStatus.CONCLUDED
finding = get_v1_inquiries_id_findings.sync(submitted.id, client=host).finding
print(finding.verdict)
