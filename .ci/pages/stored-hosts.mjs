// Sets the public URL and an LDAP directory in the console of one member, and uses them at the others
// (cmd/internal/e2e, TestStoredHostsInABrowser).
//
//   node stored-hosts.mjs PASSWORD LDAP-ADDRESS BASE OTHER-BASE...
import { openConsole } from './console-browser.mjs';

const [password, ldap, base, ...others] = process.argv.slice(2);
const origin = new URL(base).origin;
const session = await openConsole(base, password, 'hosts');
await session.run(async ({ page, open, check, press, expect, api, newPage }) => {
  const test = async (verdict) => {
    await page.getByRole('button', { name: 'Test', exact: true }).click();
    await page.locator('#test-result', { hasText: verdict }).waitFor();
  };

  await press('Set the public URL');
  expect('the form suggests the URL of the browser', await page.inputValue('#field-url') === origin);
  await test('leads to this cluster');
  await check('public URL');
  await page.fill('#field-url', 'http://localhost:1');
  await press('Save');
  expect('a typo is refused', (await page.innerText('main')).includes('cannot reach itself'));
  await page.fill('#field-url', new URL(others[0]).origin);
  await press('Save');
  await page.getByText('You are using').waitFor();
  await check('public URL warning');
  await open('/public-url');
  await press('Save');
  await api('PUT', 'realms/root/realm-config/services/oauth-oidc', {});
  for (const other of others) {
    const { issuer } = await (await page.request.get(`${other}/oauth2/.well-known/openid-configuration`)).json();
    expect(`${other} has the issuer ${issuer}`, issuer === `${base}/oauth2`);
  }

  await open('/directory/edit?type=active-directory');
  await page.getByText('Advanced settings').click();
  await check('top-level Active Directory');
  await open('/directory?realm=/staff');
  await check('no directory');
  await press('Connect OpenLDAP or another server');
  await page.fill('#field-servers', `ldap://${ldap}`);
  await page.fill('#field-bindDN', 'uid=sojourn,o=example');
  await page.fill('#field-password', 'wrong');
  await page.fill('#field-baseDN', 'o=example');
  await page.fill('#field-user', 'ann');
  await test('would send passwords unencrypted');
  await page.selectOption('#field-encryption', 'plaintext');
  await test('Invalid Credentials');
  await check('failed test');
  await page.fill('#field-password', 's3cret');
  await test('uid=ann,o=example');
  await check('passed test');
  await page.check('#field-replacesUsers');
  await press('Save');
  await check('directory');

  const signIn = async (member, verdict) => {
    const user = await newPage();
    await user.goto(`${member}/XUI/?realm=/staff`);
    await user.fill('#IDToken1', 'ann');
    await user.fill('#IDToken2', 'Ann-in-LDAP-7');
    await user.keyboard.press('Enter');
    await user.getByText(verdict).first().waitFor();
  };
  for (const other of others) await signIn(other, 'Sign out');
  await press('Remove');
  await check('remove');
  await press('Remove directory');
  for (const other of others) await signIn(other, 'incorrect');
});
