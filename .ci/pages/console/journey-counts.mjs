// The counts of a journey: their filters, their refresh, and the success rates in the history.
export default async ({ base, page, open, press, check, api, expect }) => {
  const id = (n) => `00000000-0000-4000-8000-${String(100 + n).padStart(12, '0')}`;
  const [success, failure] = ['70e691a5-1e33-4ac3-a356-e7b6d60d92e0', 'e301438c-0bd0-429c-ab0c-66126501069a'];
  const publish = (types) => {
    const nodes = {}, configs = {};
    types.forEach(([displayName, nodeType], i) => {
      nodes[id(i)] = { nodeType, displayName, connections: i < types.length - 1 ? { outcome: id(i + 1) } : { true: success, false: failure } };
      configs[id(i)] = { _id: id(i), _type: { _id: nodeType } };
    });
    return api('PUT', 'realms/root/realm-config/sojourn/journeys/Counted', { tree: { _id: 'Counted', entryNodeId: id(0), nodes }, nodes: configs });
  };
  const anonymous = await page.context().browser().newContext();
  const logIn = (headers) => anonymous.request.post(`${base}/json/authenticate`, {
    params: { authIndexType: 'service', authIndexValue: 'Counted', goto: '/am/oauth2/authorize?client_id=counted-wiki' }, headers: { 'X-Requested-With': 'test', ...headers },
  });
  const name = ['Name', 'UsernameCollectorNode'], password = ['Password', 'PasswordCollectorNode'], verify = ['Check', 'DataStoreDecisionNode'];

  await api('PUT', 'realms/root/realm-config/agents/OAuth2Client/counted-wiki', {});
  await publish([name, password, verify]);
  await logIn({ 'X-OpenAM-Username': 'nobody', 'X-OpenAM-Password': 'wrong' });
  await logIn({});
  await publish([['Username', 'UsernameCollectorNode'], password, verify]);
  await logIn({});

  await open('/journeys/view?name=Counted');
  const view = () => page.locator('.canvas').evaluate((canvas) => {
    const { x, width } = canvas.querySelectorAll('.node .box')[1].getBoundingClientRect();
    return { x, width, focus: document.activeElement.id };
  });
  for (let i = 0; i < 3; i++) await page.locator('.canvas').press('+');
  await page.locator('.diagram').getByRole('link', { name: 'Password (' }).focus();
  const before = await view();
  await logIn({ 'X-OpenAM-Username': 'nobody' });
  await page.locator('#losses').getByText('Left at Password').waitFor();
  await page.locator('.traffic').getByText('4 logins started').waitFor();
  const after = await view();
  expect('a refresh keeps the view and the focus', Math.abs(after.x - before.x) < 2 && Math.abs(after.width - before.width) < 1 && after.focus === before.focus);

  await press('History');
  await page.getByText('of 2 logins').first().waitFor();
  await check('success rates');
  await page.getByRole('link', { name: 'Diagram of version 1' }).click();
  await page.locator('#application-filter summary').click();
  await page.locator('#application-filter').getByRole('link', { name: 'counted-wiki' }).click();
  await page.locator('#losses').getByText('Left at Name').waitFor();
  await page.locator('#version-filter summary').click();
  await check('earlier version');
};
