// A script that breaks the default journey or denies everyone: in the editor, in the review, and on the overview.
export default async ({ page, base, password, newPage, open, press, check, expect }) => {
  const applyScript = async (script) => {
    await open('/journeys/yaml?name=Login&draft=1');
    await page.getByLabel('YAML of the journey').fill(`journeys:
  Login:
    nodes:
      Sign in: {type: PageNode, nodes: [UsernameCollectorNode, PasswordCollectorNode], then: Check}
      Check: {type: IdentityStoreDecisionNode, then: {TRUE: Risk, else: failure}}
      Risk: {type: ScriptedDecisionNode, outcomes: [ok, no], script: '${script}', then: {ok: success, no: failure}}
`);
    await page.keyboard.press('Control+Enter');
  };
  const review = async (script, verdict) => {
    await applyScript(script);
    await page.getByText('Applied to the draft').waitFor();
    await press('Review and publish');
    await page.getByRole('link', { name: verdict }).waitFor();
    await check(verdict);
  };
  const publishAnyway = async () => {
    await page.getByLabel('To publish it anyway').fill('Login');
    for (const box of await page.getByRole('checkbox').all()) await box.check();
    await press('Publish');
  };
  const visitor = await newPage();
  const signIn = async (users, secret) => {
    for (const user of users) await visitor.request.post(`${base}/json/authenticate`, { headers: { 'X-OpenAM-Username': user, 'X-OpenAM-Password': secret } });
  };
  const expectVerdict = async (level, title) => {
    await open('');
    const shown = `${await page.locator('.overview').getAttribute('data-level')}: ${await page.innerText('h1')}`;
    if (!shown.startsWith(`${level}: ${title}`)) throw new Error(`the overview says "${shown}", not "${title}"`);
  };
  const rollBack = async () => {
    await press('Roll back Login');
    await press('Roll back to version 1');
    for (const box of await page.getByRole('checkbox').all()) await box.check();
    await press('Roll back');
    await expectVerdict('ok', 'Logins work');
  };

  await applyScript('if (true { action.goTo("ok") }');
  await page.getByRole('alert').getByText('SyntaxError').waitFor();
  await check('syntax error');
  page.once('dialog', (dialog) => dialog.accept());
  await review('httpClient.send("https://risk.example.com/", {method: "GET"}).get(); action.goTo("ok")', 'Unknown');
  await review('action.goTo(score > 1 ? "ok" : "no")', 'All are stopped');
  await page.getByRole('link', { name: 'Fails in the sandbox' }).waitFor();
  expect('the review names the node', (await page.innerText('#problems')).includes('node "Risk": '));
  await publishAnyway();

  await signIn(['anna', 'anna', 'anna'], password);
  await expectVerdict('down', 'Logins with the journey Login fail with a server error');
  await check('overview');
  await rollBack();

  await signIn(['anna', 'desk', 'nobody', 'wall'], 'a guess');
  await expectVerdict('ok', 'Logins work');
  await review('action.goTo("no")', 'All are stopped');
  await publishAnyway();
  await signIn(['anna', 'desk', 'anna'], password);
  await expectVerdict('down', 'Logins with the journey Login fail for every user');
  await check('overview with denials');
  await rollBack();
};
