// A script that breaks the default journey: in the editor, in the review, and on the overview.
export default async ({ page, base, password, newPage, open, press, check }) => {
  const applyScript = async (script) => {
    await open('/journeys/yaml?name=Login&draft=1');
    await page.getByLabel('YAML of the journey').fill(`journeys:
  Login:
    nodes:
      Sign in: {type: PageNode, nodes: [UsernameCollectorNode, PasswordCollectorNode], then: Check}
      Check: {type: IdentityStoreDecisionNode, then: {TRUE: Risk, else: failure}}
      Risk: {type: ScriptedDecisionNode, outcomes: [ok], script: '${script}', then: {ok: success}}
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

  await applyScript('if (true { action.goTo("ok") }');
  await page.getByRole('alert').getByText('SyntaxError').waitFor();
  await check('syntax error');
  page.once('dialog', (dialog) => dialog.accept());
  await review('httpClient.send("https://risk.example.com/", {method: "GET"}).get(); action.goTo("ok")', 'Unknown');
  await review('action.goTo(score > 1 ? "ok" : "no")', 'All are stopped');
  await page.getByLabel('To publish it anyway').fill('Login');
  for (const box of await page.getByRole('checkbox').all()) await box.check();
  await press('Publish');

  const visitor = await newPage();
  for (let i = 0; i < 3; i++) await visitor.request.post(`${base}/json/authenticate`, { headers: { 'X-OpenAM-Username': 'anna', 'X-OpenAM-Password': password } });
  await open('');
  await page.getByRole('heading', { name: 'Logins with the journey Login fail' }).waitFor();
  await check('overview');
  await press('Roll back Login');
  await page.getByRole('link', { name: 'Roll back to version 1' }).waitFor();
};
