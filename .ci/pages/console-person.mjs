// Helpers for scripts that play a person who uses the admin console.
import { createInterface } from 'node:readline';

const replies = createInterface({ input: process.stdin })[Symbol.asyncIterator]();

// askTest prints a request to the Go test on a line that starts with "?", and reads the reply from a line of input.
export const askTest = async (request) => {
  console.log(`? ${request}`);
  return (await replies.next()).value;
};

// operate returns the actions of a person who uses page with the "mouse", or with only the "keyboard".
export const operate = (page, inputDevice) => {
  const activate = async (control, key) => {
    if (inputDevice === 'mouse') return control.click();
    await control.waitFor();
    for (let tabs = 0; !await control.evaluate((element) => element === document.activeElement); tabs++) {
      if (tabs === 100) throw new Error(`the Tab key does not lead to ${control}`);
      await page.keyboard.press('Tab');
    }
    return key && page.keyboard.press(key);
  };
  const typeInto = async (control, text) => {
    await activate(control);
    await page.keyboard.press('Control+A');
    await page.keyboard.type(text);
  };
  const follow = (control) => Promise.all([page.waitForEvent('load'), activate(control.first(), 'Enter')]);
  return {
    activate,
    typeInto,
    follow,
    type: (label, text) => typeInto(page.getByLabel(label, { exact: true }), text),
    select: (label) => activate(page.getByLabel(label, { exact: true }), 'Space'),
    openMenu: (name) => activate(page.locator(`summary:text-is("${name}")`), 'Enter'),
    openTab: (name) => follow(page.getByRole('navigation', { name: 'Console' }).getByRole('link', { name, exact: true })),
    press: (name) => follow(page.getByRole('main').getByRole('button', { name }).or(page.getByRole('main').getByRole('link', { name }))),
  };
};
