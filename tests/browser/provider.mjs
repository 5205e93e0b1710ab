// A real OpenID provider on loopback. Its settings come as JSON in the first argument. Its form takes any known name.
import { createServer } from "node:http";
import { text } from "node:stream/consumers";

const { library, port, client, keys, people } = JSON.parse(process.argv[2]);
const { default: Provider } = await import(library);

const provider = new Provider(`http://127.0.0.1:${port}`, {
  clients: [client],
  jwks: { keys },
  cookies: { keys: ["for the tests"] },
  pkce: { required: () => true },
  claims: { profile: ["name"], groups: ["groups"] },
  // The library's own form loads a font from the internet.
  features: { devInteractions: { enabled: false } },
  findAccount: (_context, accountId) => ({ accountId, claims: () => ({ sub: accountId, ...people[accountId] }) }),
  async loadExistingGrant({ oidc }) {
    const grant = new oidc.provider.Grant({ clientId: oidc.client.clientId, accountId: oidc.session.accountId });
    grant.addOIDCScope("openid profile groups");
    await grant.save();
    return grant;
  },
});

const FORM = `<!doctype html><title>Provider</title>
<form method="post"><label>Login <input name="login"></label><button>Go on</button></form>`;
const handle = provider.callback();

createServer(async (request, response) => {
  if (!request.url.startsWith("/interaction/")) return handle(request, response);
  if (request.method === "GET") return response.setHeader("content-type", "text/html").end(FORM);
  const accountId = new URLSearchParams(await text(request)).get("login");
  await provider.interactionFinished(request, response, { login: { accountId } });
}).listen(port, "127.0.0.1");
