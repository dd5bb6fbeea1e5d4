// An MCP client that knows only the server's URL. It prints "visit URL" when it needs a browser, and
// reads the URL at which the browser has arrived.
// Arguments: server URL, redirect URI, and optionally the URL of a client ID metadata document.
import { createInterface } from 'node:readline'
import { Client } from '@modelcontextprotocol/sdk/client/index.js'
import { UnauthorizedError } from '@modelcontextprotocol/sdk/client/auth.js'
import { StreamableHTTPClientTransport } from '@modelcontextprotocol/sdk/client/streamableHttp.js'

const [server, redirectUrl, clientMetadataUrl] = process.argv.slice(2)
const input = createInterface({ input: process.stdin })
const lines = input[Symbol.asyncIterator]()
const saved = {}
const authProvider = {
  redirectUrl,
  clientMetadataUrl,
  clientMetadata: { client_name: 'Test <b>agent</b>', redirect_uris: [redirectUrl], grant_types: ['authorization_code', 'refresh_token'] },
  clientInformation: () => saved.client,
  saveClientInformation: (client) => { saved.client = client },
  tokens: () => saved.tokens,
  saveTokens: (tokens) => { saved.tokens = tokens },
  codeVerifier: () => saved.verifier,
  saveCodeVerifier: (verifier) => { saved.verifier = verifier },
  redirectToAuthorization: (url) => console.log(`visit ${url}`),
}
const newTransport = () => new StreamableHTTPClientTransport(new URL(server), { authProvider })

async function whoami() {
  const client = new Client({ name: 'test', version: '1' })
  await client.connect(newTransport())
  console.log((await client.callTool({ name: 'whoami' })).content[0].text)
  await client.close()
}

const first = newTransport()
await new Client({ name: 'test', version: '1' }).connect(first).catch((error) => {
  if (!(error instanceof UnauthorizedError)) throw error
})
await first.finishAuth(new URL((await lines.next()).value).searchParams.get('code'))
await whoami()
saved.tokens.access_token = 'expired' // the SDK must refresh it without a browser
await whoami()
input.close()
