import express from 'express';
import { auth } from 'express-openid-connect';

const { ISSUER, CLIENT_ID, CLIENT_SECRET, COOKIE_SECRET, BASE_URL } = process.env;
const logouts = new Map();

const app = express();
app.use(auth({
  issuerBaseURL: ISSUER,
  baseURL: BASE_URL,
  clientID: CLIENT_ID,
  clientSecret: CLIENT_SECRET,
  secret: COOKIE_SECRET,
  session: { name: `${CLIENT_ID}Session` },
  authorizationParams: { response_type: 'code', scope: 'openid profile' },
  idpLogout: true,
  backchannelLogout: {
    store: {
      get: async (key) => logouts.get(key),
      set: async (key, value) => { logouts.set(key, value); },
      destroy: async (key) => { logouts.delete(key); },
    },
  },
}));
app.get('/', (request, response) => response.type('text').send(`Hello, ${request.oidc.user.preferred_username}`));

const { hostname, port } = new URL(BASE_URL);
app.listen(port, hostname);
