// Opens the pages of one console screen in Chromium, and checks their accessibility and layout
// (cmd/internal/e2e, TestConsoleScreens).
//
//   node console.mjs BASE PASSWORD SCREEN
//
// BASE is http://localhost:PORT/am, and SCREEN names a file in console/. That file's default export
// gets the object that openConsole returns, signed in as the administrator "chief".
import { openConsole } from './console-browser.mjs';

const [base, password, screen] = process.argv.slice(2);
const session = await openConsole(base, password, screen);
await session.run((await import(`./console/${screen}.mjs`)).default);
