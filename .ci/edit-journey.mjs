// Adds two nodes to the journey Login of a realm through the console's editor, and publishes the draft.
//
//   node .ci/edit-journey.mjs BASE PASSWORD REALM
//
// PASSWORD is the password of amadmin. The new nodes are a page and, on it, the node that lists identity providers,
// because frodo cannot export that node unless the editor has set its attributes.
const [base, password, realm] = process.argv.slice(2);

const login = await fetch(`${base}/json/authenticate`, {
  method: 'POST',
  headers: { 'X-OpenAM-Username': 'amadmin', 'X-OpenAM-Password': password, 'X-Requested-With': 'test' },
});
const headers = { Cookie: `iPlanetDirectoryPro=${(await login.json()).tokenId}` };

// openPage requests a page of the draft, or sends fields to it. It returns the resulting page's hidden fields, and the
// ID of its selected node.
async function openPage(path, parameters, fields) {
  const url = `${base}/operate/journeys/${path}?${new URLSearchParams({ realm, name: 'Login', draft: 1, ...parameters })}`;
  const response = await fetch(url, fields ? { method: 'POST', headers, body: new URLSearchParams(fields) } : { headers });
  const html = await response.text();
  if (!response.ok) throw new Error(`${url}: status ${response.status}\n${html}`);
  const hidden = [...html.matchAll(/type="hidden" name="(rev|review)" value="([^"]*)"/g)].map(([, name, value]) => [name, value]);
  return { fields: Object.fromEntries(hidden), node: new URL(response.url).searchParams.get('node') };
}

const editor = await openPage('view');
const page = await openPage('view', { add: 'start' }, { ...editor.fields, edit: 'add', type: 'PageNode' });
await openPage('view', { add: 'page', node: page.node }, { ...page.fields, edit: 'add', type: 'SelectIdPNode' });
const review = await openPage('publish');
await openPage('publish', {}, { ...review.fields, 'accept-findings': true, override: 'Login' }); // the draft is for export, and signs nobody in
