// Signs in at an identity provider that is not ours, and by a phone (cmd/internal/e2e, TestSocialLoginAndPushInABrowser).
//
//   node elsewhere.mjs BASE ISSUER PHONE [WAY]     the provider is served here, at ISSUER; PHONE is told what to do
import Provider from 'oidc-provider';
import { live, must } from './people.mjs';

const [base, issuer, phone, only] = process.argv.slice(2);
const password = 'Correct-Horse-1';

// Anybody signs in there by a name, of which the address is made.
const provider = new Provider(issuer, {
  clients: ['office', 'club'].map((id) => ({ client_id: id, client_secret: 'a secret: 100% + more', redirect_uris: [`${base}/XUI/return`] })),
  claims: { email: ['email', 'email_verified'], profile: ['given_name', 'family_name'] },
  cookies: { keys: ['a key'] },
  features: { devInteractions: { enabled: false } },
  ttl: { Interaction: 600, Grant: 600, Session: 600, AccessToken: 600, IdToken: 600 },
  pkce: { required: () => true },
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, email: `${sub}@example.com`, email_verified: true, given_name: 'Ann' }) }),
});
provider.use(async (ctx, next) => {
  if (!ctx.path.startsWith('/interaction/')) { await next(); return; }
  const { params } = await provider.interactionDetails(ctx.req, ctx.res);
  const { name: accountId, deny } = ctx.query;
  if (!accountId && !deny) {
    ctx.body = '<!doctype html><title>There</title><main><h1>There</h1><form><input name="name" aria-label="Name"></form><a href="?deny=1">No</a></main>';
    return;
  }
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  const result = deny ? { error: 'access_denied' } : { login: { accountId }, consent: { grantId: await grant.save() } };
  ctx.redirect(await provider.interactionResult(ctx.req, ctx.res, result));
});
provider.listen(new URL(issuer).port, '127.0.0.1');

const life = async (way, { page, context, sees, press, types, opens }) => {
  const says = (text) => page.waitForSelector(`main:has-text("${text}")`);
  const there = () => page.waitForSelector('h1:text-is("There")');
  const as = async (name) => { await there(); await types(name); };
  const afresh = async (query = '') => { await context.clearCookies(); await opens(`/XUI/${query}`); };

  // Back from the provider, a no, and no account: each has a way on.
  await afresh();
  await press('Sign in with Head office');
  await there();
  await page.goBack();
  await sees('Sign in');
  await press('Sign in with Head office');
  await there();
  await press('No');
  await says('other service failed');
  await press('Try again');
  await as(`new-${way}`);
  await says('That account is not linked');
  must(way === 'plain' || !page.url().includes('code='), 'the address has the code');

  // A new one, for which the provider knows no last name. Its owner confirms there that it is her.
  await press('Create an account with Head office');
  await sees('Create an account');
  await types('Ann', 'Lee');
  await sees('You are signed in');
  await page.reload();
  await press('Your account');
  await says('Ann Lee');
  must(await page.locator('a[href$="/password"]').count() === 0, 'she is to change a password that she has not');
  await press('Link your account at club');
  await press('Continue');
  await as(`new-${way}`);
  if (way === 'plain') await press('Continue'); // the provider's form
  await says('Your account has been linked.');
  must(await page.locator('button:has-text("Remove")').count() === 2, 'not both are linked');

  // The account of an address is linked after its password, in the language that was chosen, and on the way to a page.
  await afresh(`?locale=de&goto=${encodeURIComponent(`${base}/XUI/account`)}`);
  await press('Mit Head office anmelden');
  await as(way);
  await press('Verknüpfen');
  await sees('Bestätigen Sie, dass Sie es sind');
  await types(password);
  await says('Verknüpfte Konten');

  // A page of an imported journey has buttons beside name and password. Then the link is removed.
  await afresh('?service=Beside');
  await press('Sign in with Head office');
  await as(way);
  await sees('You are signed in');
  await opens('/XUI/account');
  await press('Remove');
  await says('Saved.');
  await afresh('?service=Beside');
  await press('Sign in with Head office');
  await as(way);
  await says('That account is not linked');
  await afresh('?service=Beside');
  await types(way, password);
  await sees('You are signed in');

  // A phone: it scans the code, chooses a wrong number, and the right one.
  const does = async (what, value) => {
    must((await fetch(`${phone}/${what}`, { method: 'POST', body: value })).ok, `the phone cannot ${what}`);
    if (way === 'plain') await press('I have confirmed it');
  };
  await afresh('?service=Push');
  await types(way, password);
  await does('scan', await page.getAttribute('a[href^="pushauth:"]', 'href'));
  await sees('Your recovery codes');
  const [code] = (await page.innerText('.codes')).split(/\s+/);
  await press('Continue');
  await sees('You are signed in');
  await afresh('?service=Push');
  await types(way, password);
  await says('Choose this number');
  await does('choose', '0');
  await says('not approved on your phone');
  await types(way, password);
  await does('choose', await page.innerText('.big'));
  await sees('You are signed in');

  // Other journeys ask the phone as well. When the gateway fails she is told so, and a recovery code serves.
  await opens('/XUI/?service=AddProvider');
  await sees('Confirm your identity');
  await types(password);
  await says('Choose this number');
  await does('choose', await page.innerText('.big'));
  await page.waitForSelector('button:has-text("Sign in with club")');
  await fetch(`${phone}/outage`, { method: 'POST' });
  await afresh('?service=Push');
  await types(way, password);
  await sees('We cannot reach your phone');
  await types(code);
  await sees('You are signed in');
  await fetch(`${phone}/mended`, { method: 'POST' });
};

await live(base, life, only);
