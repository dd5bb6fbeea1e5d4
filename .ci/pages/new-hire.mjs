// Plays a new employee whose account is in Active Directory (cmd/internal/e2e,
// TestActiveDirectoryNewHire).
//
//   node new-hire.mjs BASE APP FIRST RESET
//
// APP is the redirect URI of the OAuth client "tickets". FIRST is the initial password, and RESET the
// one that the administrator sets later. The script prints the name of each action that it needs from
// the administrator, and waits for a line of input.
import { createInterface } from 'node:readline';
import { live, must } from './people.mjs';
import { totpCode } from './totp.mjs';

const [base, app, firstPassword, resetPassword] = process.argv.slice(2);
const ownPassword = 'Chosen-Horse-8';
const oauth = '/oauth2/realms/root/realms/corp';
const verifier = 'dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk'; // the example of RFC 7636
const authorize = `${oauth}/authorize?${new URLSearchParams({
  client_id: 'tickets', redirect_uri: app, response_type: 'code', scope: 'openid groups',
  code_challenge_method: 'S256', code_challenge: 'E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM',
})}`;

const confirmations = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const askAdministrator = async (action) => {
  console.log(action);
  await confirmations.next();
};

const requestTokens = async (form) => (await fetch(`${base}${oauth}/access_token`, { method: 'POST', body: new URLSearchParams({ client_id: 'tickets', ...form }) })).json();
const redeem = (code) => requestTokens({ grant_type: 'authorization_code', code, redirect_uri: app, code_verifier: verifier });
const refresh = (tokens) => requestTokens({ grant_type: 'refresh_token', refresh_token: tokens.refresh_token });
const mustBeRefused = (response, what) => must(response.error === 'invalid_grant', `${what}: got ${response.error || 'tokens'}`);

await live(base, async (_, { page, context, press, types, opens }) => {
  const devtools = await context.newCDPSession(page);
  await devtools.send('WebAuthn.enable');
  await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true, automaticPresenceSimulation: true },
  });
  // The virtual authenticator would accept passkey autofill on every login page.
  await context.addInitScript(() => { if (window.PublicKeyCredential) PublicKeyCredential.isConditionalMediationAvailable = async () => false; });

  const forgetSession = () => context.clearCookies({ name: 'iPlanetDirectoryPro' });
  const hasSession = async () => (await context.cookies()).some((cookie) => cookie.name === 'iPlanetDirectoryPro');
  const start = (journey) => opens(`/XUI/?${new URLSearchParams({ realm: '/corp', service: journey, goto: base + authorize })}`);
  const startAnew = async (journey) => {
    await forgetSession();
    await start(journey);
  };
  const reachApp = async () => {
    await page.waitForURL((url) => url.href.startsWith(app));
    return new URL(page.url()).searchParams;
  };
  // enterApp redeems the authorization code, and checks that the user is in the nested group.
  const enterApp = async () => {
    const tokens = await redeem((await reachApp()).get('code'));
    must(tokens.access_token, `no tokens: ${tokens.error} at ${page.url()}`);
    const { groups } = await (await fetch(`${base}${oauth}/userinfo`, { headers: { Authorization: `Bearer ${tokens.access_token}` } })).json();
    must(groups?.includes('HelpDesk'), `the groups are ${groups}`);
    return tokens;
  };
  const mustStayOut = async (what, selector = '[role=alert]') => {
    await page.waitForSelector(selector);
    must(!await hasSession(), `${what} gives a session`);
  };

  await opens(authorize);
  await types('ann', firstPassword);
  await types(firstPassword, ownPassword, ownPassword);
  await enterApp();

  await start('AddAuthenticatorApp');
  await types(ownPassword);
  const secret = new URL(await page.getAttribute('main a[href^="otpauth:"]', 'href')).searchParams.get('secret');
  if (await page.locator('[autocomplete=one-time-code]').count() === 0) await page.click('button.first');
  await types(totpCode(secret));
  await page.waitForSelector('.codes');
  await page.click('button.first');
  await reachApp();
  const enterCode = async () => {
    await page.waitForSelector('[autocomplete=one-time-code]');
    await types(totpCode(secret));
  };

  await start('AddPasskey');
  await types(ownPassword);
  await page.waitForSelector('.codes, [autocomplete=one-time-code]');
  if (await page.locator('.codes').count() === 0) await enterCode();
  await page.waitForSelector('.codes');
  await page.click('button.first');
  await reachApp();

  // The passkey contains the old user name, and still works.
  await askAdministrator('rename');
  await startAnew('Passkey');
  let tokens = await enterApp();

  await askAdministrator('lock');
  mustBeRefused(await refresh(tokens), 'refresh token of a locked account');
  await startAnew('Passkey');
  await mustStayOut('the passkey of a locked account');
  await askAdministrator('unlock');

  const signInAndRemember = async (password) => {
    await startAnew('RememberMe');
    await types('anna', password);
    await enterCode();
    await press('Yes');
    await enterApp();
    await startAnew('RememberMe');
    return enterApp();
  };
  tokens = await signInAndRemember(ownPassword);
  await askAdministrator('reset password');
  mustBeRefused(await refresh(tokens), 'refresh token after a password reset');
  await opens(authorize);
  await page.waitForSelector('[type=password]');
  await startAnew('RememberMe');
  await mustStayOut('the remember-me cookie after a password reset', '[type=password]');

  tokens = await refresh(await signInAndRemember(resetPassword));
  must(tokens.refresh_token, `no refresh: ${tokens.error}`);
  await opens(authorize);
  const code = (await reachApp()).get('code');
  await askAdministrator('expire');
  mustBeRefused(await redeem(code), 'authorization code of an expired account');
  mustBeRefused(await refresh(tokens), 'refresh token of an expired account');
  await opens(authorize); // returns an error to the application, or shows the login page if the session has been ended
  must(!new URL(page.url()).searchParams.has('code'), 'the session of an expired account gets a code');
  await startAnew('RememberMe');
  await mustStayOut('the remember-me cookie of an expired account', '[role=alert], [type=password]');
  await startAnew('Passkey');
  await mustStayOut('the passkey of an expired account');
  await startAnew('Login');
  await types('anna', resetPassword);
  await mustStayOut('the password of an expired account');
}, 'keyboard');
