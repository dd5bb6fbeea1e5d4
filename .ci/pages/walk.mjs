// Lives with an account as people do, at a real cluster whose members are killed meanwhile
// (cmd/internal/e2e, TestAccountLifecycleInABrowser): with a click, by keyboard alone, on a phone, and without script.
//
//   node walk.mjs BASE APP [WAY]     BASE is http://localhost:PORT/am, APP where the application "rota" gets its answers;
//                                    each line of the input is a mail: to, link, text
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { live, must } from './people.mjs';
import { totpCode } from './totp.mjs';

const [base, app, only] = process.argv.slice(2);

// Emails arrive in any order. They are queued by address, and security notifications separately.
const mails = {};
const received = new Set();
createInterface({ input: process.stdin }).on('line', (line) => {
  const mail = JSON.parse(line);
  // A step that is repeated after a member was killed sends its email again, with the same ID.
  const [, id] = mail.text.match(/^Message-ID: (.*)$/im);
  if (received.has(id)) return;
  received.add(id);
  (mails[mail.text.includes('Subject: Security notice') ? `notice:${mail.to}` : mail.to] ||= []).push(mail);
});
const mailTo = async (to) => {
  for (let i = 0; i < 300 && !mails[to]?.length; i += 1) await new Promise((go) => { setTimeout(go, 100); });
  must(mails[to]?.length, `no mail has come to ${to}`);
  return mails[to].shift();
};

// asks is where the application sends people who are to sign in.
const asks = `/oauth2/authorize?${new URLSearchParams({
  client_id: 'rota', redirect_uri: app, response_type: 'code', scope: 'openid', code_challenge_method: 'S256', code_challenge: 'E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM',
})}`;

const life = async (way, { page, context, sees, press, types, opens }) => {
  const name = `${way}@example.com`;
  const [first, second, third] = ['First', 'Second', 'Third'].map((n) => `${n}-Horse-${way}`);
  const signOut = async () => {
    await opens('/XUI/logout');
    if (way === 'plain') await press('Sign out');
    await sees('Sign out');
  };
  const isIn = () => sees('You are signed in');
  const says = (text) => page.waitForSelector(`main:has-text("${text}")`);

  const followLink = async (to) => {
    await page.goto((await mailTo(to)).link);
    await press('Continue');
  };
  const arrives = () => page.waitForURL((to) => to.href.startsWith(app) && to.searchParams.has('code'));

  // An account, by a mail, on the way to an application.
  await opens(asks);
  await press('Create an account');
  await sees('Create an account');
  await types('Ann', 'Smith', name);
  await page.waitForSelector('text=We have sent you a link');
  await followLink(name);
  await sees('Choose a password');
  await types(first);
  await arrives();
  await opens('/console');
  await isIn();

  // Its page: another name and password.
  await press('Your account');
  await sees('Your account');
  await press('Change');
  await sees('Profile');
  await types('Anna', 'Smith');
  await page.waitForSelector('text=Anna Smith');
  await opens('/XUI/account/password');
  await sees('Change your password');
  await types('wrong', second, second);
  await page.waitForSelector('[role=alert]');
  await types(first, second, second);
  await says('Your password has been changed.');

  // Another mail address, which a link proves.
  await press('Change', 'li:has-text("Email address")');
  await sees('Confirm your identity');
  await types(second);
  await sees('Your new email address');
  await types(`new-${name}`);
  await page.waitForSelector('text=We have sent a link');
  await followLink(`new-${name}`);
  await sees('Your account');
  await says(`new-${name}`);
  // The notification of the password change may come first. mailTo fails if no other one follows.
  while (!(await mailTo(`notice:${name}`)).text.includes('Your email address was changed'));

  // An authenticator app, with a code that was mistyped at first.
  await press('Add an authenticator app');
  await sees('Confirm your identity');
  await types(second);
  await page.waitForSelector('svg.qr');
  const secret = new URL(await page.getAttribute('main a[href^="otpauth:"]', 'href')).searchParams.get('secret');
  await sees('Set up your authenticator app');
  await types('000000');
  await page.waitForSelector('main:has([role=alert]) svg.qr');
  await types(totpCode(secret));
  await sees('Your recovery codes');
  const codes = (await page.innerText('.codes')).trim().split(/\s+/);
  const download = page.waitForEvent('download');
  await press('Download');
  must(readFileSync(await (await download).path(), 'utf8') === `${codes.join('\n')}\n`, 'the download does not have the recovery codes');
  if (way !== 'plain') {
    await context.grantPermissions(['clipboard-read', 'clipboard-write']);
    await press('Copy');
    await says('Copied');
    must(await page.evaluate(() => navigator.clipboard.readText()) === codes.join('\n'), 'the clipboard does not have the recovery codes');
  }
  await press('Continue');
  await sees('Your account');
  await says('Two-step verification has been set up.');
  await says('Recovery codes left: 10');
  await press('Sign out everywhere else');
  await page.waitForSelector('text=Saved.');

  // A login by it. Then the phone is lost.
  await signOut();
  await opens('/XUI/?service=AuthenticatorApp');
  await types(name, second);
  await page.waitForSelector('[autocomplete=one-time-code]');
  await types(totpCode(secret));
  await isIn();
  await signOut();
  await opens('/XUI/?service=AuthenticatorApp');
  await types(name, second);
  await press('Use a recovery code');
  await types(codes[0]);
  await isIn();
  await opens('/XUI/account');
  await says('Recovery codes left: 9');
  await page.click('li:has-text("Recovery codes left") a');
  await press('Remove');
  await page.waitForSelector('text=Saved.');
  must(!(await page.innerText('main')).includes('Recovery codes left'), 'the app is still there');

  // A passkey, by which somebody signs in without a name.
  let passkeyCodes = [];
  if (way !== 'plain') {
    const devtools = await context.newCDPSession(page);
    await devtools.send('WebAuthn.enable');
    await devtools.send('WebAuthn.addVirtualAuthenticator', {
      options: { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true, automaticPresenceSimulation: true },
    });
    await press('Add a passkey');
    await sees('Confirm your identity');
    await types(second);
    await page.waitForSelector('.codes');
    passkeyCodes = (await page.innerText('.codes')).trim().split(/\s+/);
    await press('Continue');
    await sees('Your account');
    await says('Your passkey has been added.');
    await says('Chrome, ');
    await signOut();
    await opens('/XUI/'); // the virtual authenticator picks the passkey that autofill suggests
    await isIn();
    await context.addInitScript(() => { if (window.PublicKeyCredential) PublicKeyCredential.isConditionalMediationAvailable = async () => false; });
    await signOut();
    await opens('/XUI/');
    await press('Sign in with a passkey');
    await isIn();
  }

  // Signed in elsewhere, and out again from here.
  const authenticate = async (request) => (await fetch(`${base}/json/authenticate`, { method: 'POST', ...request })).json();
  const answer = (step, type, value) => {
    step.callbacks.find((c) => c.type === type).input[0].value = value;
    return authenticate({ headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(step) });
  };
  let other = await authenticate({ headers: { 'X-OpenAM-Username': name, 'X-OpenAM-Password': second } });
  if (passkeyCodes.length > 0) {
    must(!other.tokenId, 'the password alone signs in a user who has a passkey');
    other = await answer(await answer(other, 'ConfirmationCallback', 0), 'NameCallback', passkeyCodes[0]);
  }
  must(other.tokenId, 'a program is not let in');
  const places = () => page.locator('main li').count();
  for (let i = 0; i < 50 && !(i && await places() > 1); i += 1) await opens('/XUI/sessions'); // members hear of it in turn
  await sees('Where you are signed in');
  const back = page.waitForEvent('load');
  await press('Sign out everywhere else');
  await back;
  const { valid } = await (await fetch(`${base}/json/sessions?_action=validate&tokenId=${encodeURIComponent(other.tokenId)}`, { method: 'POST' })).json();
  must(!valid, 'the other session lives on');

  // A forgotten password, on the way to the application. The server also asks for the passkey, which the browser presents.
  await signOut();
  await opens(asks);
  await press('Forgot your password?');
  await types(`new-${name}`);
  await page.waitForSelector('text=we have sent a link to its email address');
  await followLink(`new-${name}`);
  await sees('Choose a new password');
  must(await page.inputValue('[autocomplete=username]') === name, 'password managers do not get the username');
  await types(third);
  await arrives();
};

await live(base, life, only);
