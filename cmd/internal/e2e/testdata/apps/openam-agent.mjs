// An application behind the shields of PingAM's Node.js agent. It prints the status of each request in the arguments.
//
//   node openam-agent.mjs SERVER REALM AGENT PASSWORD [PATH TOKEN]...
import { once } from 'node:events';
import express from 'express';
import openam from '@forgerock/openam-agent';

const [serverUrl, realm, username, password, ...requests] = process.argv.slice(2);
// Without privateIP, the agent sets an invalid Host header on Node.js 20.
const agent = new openam.PolicyAgent({ serverUrl, privateIP: '127.0.0.1', realm, username, password, logLevel: 'error' });
const app = express();
app.use('/shop', agent.shield(new openam.CookieShield({ noRedirect: true })));
app.use(agent.shield(new openam.PolicyShield('shop')), (_, response) => response.send('welcome'));
const server = app.listen(0, '127.0.0.1');
await once(server, 'listening');

for (let i = 0; i < requests.length; i += 2) {
  const headers = requests[i + 1] ? { cookie: `iPlanetDirectoryPro=${requests[i + 1]}` } : {};
  console.log((await fetch(`http://127.0.0.1:${server.address().port}${requests[i]}`, { headers })).status);
}
await agent.destroy();
process.exit();
