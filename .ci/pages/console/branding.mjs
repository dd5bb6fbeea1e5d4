// Branding, page texts and emails, with their previews.
const logo = '<svg xmlns="http://www.w3.org/2000/svg" width="160" height="40" onload="document.title=\'ran\'"><script>document.title="ran"</script>'
  + '<circle cx="20" cy="20" r="16" fill="#8a1c4a"/><text x="46" y="28" font-size="24" font-family="sans-serif" fill="#c2507f">Example</text></svg>';

export default async ({ base, page, open, check, press, expect, newPage }) => {
  // waitUntil polls from outside the page, because the previews run no script.
  const waitUntil = async (description, condition) => {
    for (let attempt = 0; attempt < 600; attempt++) {
      const result = await condition().catch(() => null);
      if (result) return result;
      await page.waitForTimeout(100);
    }
    throw new Error(`timed out waiting until ${description}`);
  };
  // waitForPreview waits until the frame that replaces all others shows an element, and returns that frame.
  const waitForPreview = (selector) => waitUntil(`the preview shows ${selector}`, async () => {
    const frames = page.mainFrame().childFrames();
    return frames.length === 1 && await frames[0].locator(selector).count() && frames[0];
  });

  await open('/branding');
  await waitForPreview('input[type=password]');
  await check('empty');
  const historyLength = await page.evaluate(() => history.length);
  await page.getByLabel('Name', { exact: true }).pressSequentially('Example');
  await waitForPreview('.brand:has-text("Example")');
  await page.setInputFiles('#field-logo', { name: 'logo.png', mimeType: 'image/png', buffer: Buffer.from(logo) });
  await page.fill('#field-accent', '#ffee00');
  await page.getByText('Not usable').waitFor();
  await waitForPreview('.alert');
  expect('previews add no history entries', await page.evaluate(() => history.length) === historyLength);
  await press('Save changes');
  await waitForPreview('img.mark');
  await check('refused');

  await page.fill('#field-accent', '#8a1c4a');
  await page.fill('#field-links', 'Privacy|https://example.com/privacy');
  await press('Save changes');
  await waitForPreview('img.mark');
  await check('saved');
  await page.emulateMedia({ colorScheme: null }); // an emulated scheme would override the frame's
  await page.getByText('Dark', { exact: true }).click();
  const dark = await waitForPreview('img.mark');
  await waitUntil('the preview is dark', () => dark.evaluate(() => matchMedia('(prefers-color-scheme: dark)').matches));

  const visitor = await newPage();
  const response = await visitor.goto(`${base}/XUI/`);
  expect('the login page cannot be framed', response.headers()['content-security-policy'].includes("frame-ancestors 'none'"));
  await visitor.goto(await visitor.getAttribute('img.mark', 'src'));
  expect('the logo runs no script at its own URL', await visitor.locator('circle').count() === 1 && await visitor.title() !== 'ran');

  await press('Texts');
  await page.getByLabel('Username or email', { exact: true }).first().fill('Employee ID');
  await waitForPreview('label:has-text("Employee ID")');
  await press('Save changes');
  await waitForPreview('label:has-text("Employee ID")');
  await check('texts');

  await press('Emails');
  await check('emails');
  await open('/branding/emails/server');
  await check('SMTP server');
  await open('/branding/emails');
  await press('Invitation');
  await page.fill('#field-subject', 'Welcome to {{object.siteName}}');
  await waitForPreview('h1:has-text("Welcome to Example")');
  await press('Save changes');
  const preview = await waitForPreview('iframe');
  await preview.frameLocator('iframe').getByText('Accept invitation').waitFor();
  await check('email');
  await press('Send me a test email');
  await page.getByRole('alert').getByText('No test email was sent').waitFor();
  await check('test email refused');
  await press('Reset to the built-in text');
  await check('reset');
};
