// Translates QuickJS error messages to Rhino's wording when a script catches the error, because scripts
// match on that wording. Uncaught errors keep the QuickJS message in the log, which names the failed call.
const resolveGlobalPath = (names) => names.split('.').reduce((at, name) => (at === null ? undefined : Object(at)[name]), globalThis);
const notCallableMessage = (object, name) => {
  if (object === undefined) return `${name} is not a function, it is ${typeof resolveGlobalPath(name)}.`;
  // Rhino's message includes the object as a string. Use the object's name instead if the object is not
  // reachable from the global scope, has no useful string form, or may contain secrets.
  const found = /^[\w$.]+$/.test(object) ? resolveGlobalPath(object) : undefined;
  const value = found === undefined || found === null ? undefined : found[name];
  const unknown = found === undefined || found === null || typeof value === 'function' || found === currentRun.transient || Object.hasOwn(currentRun.bound, object) && String(found) === '[object Object]';
  const shown = unknown ? object.replace(/^(["'])(.*)\1$/, '$2') : String(found);
  return unknown || value === undefined ? `Cannot find function ${name} in object ${shown}.` : `Cannot call property ${name} in object ${shown}. It is not a function, it is "${typeof value}".`;
};
const rhinoMessages = [
  [/^'(.*)' is not defined$/, ([, name]) => `"${name}" is not defined.`],
  [/^cannot read property '(.*)' of (null|undefined)$/, ([, name, what], { after }) => (/^\??\.[\w$]+\s*\(/.test(after) ? `Cannot call method "${name}" of ${what}` : `Cannot read property "${name}" from ${what}`)],
  [/^cannot read property of (null|undefined)$/, ([, what], { after }) => `Cannot read property "${(/^\[["']?([\w$]+)["']?\]/.exec(after) || [])[1]}" from ${what}`],
  [/^cannot set property '(.*)' of (null|undefined)$/, ([, name, what]) => `Cannot set property "${name}" of ${what}`],
  [/^not a function$/, ([all], { called }) => {
    const [, object, name] = /^(?:(.*)\.)?([\w$]+)$/.exec(called) || [];
    return name === undefined ? all : notCallableMessage(object, name);
  }],
  [/^invalid 'in' operand$/, () => "Can't use 'in' on a non-object."],
  [/^invalid 'instanceof' right operand$/, () => "Can't use 'instanceof' on a non-object."],
  [/^invalid array length$/, () => 'Inappropriate array length.'],
  [/^Unexpected end of JSON input$/, () => 'Empty JSON string'],
  [/^expecting property name$/, () => 'Unexpected token in object literal'],
  [/^expecting '}'$/, () => 'Unterminated object literal'],
  [/^unexpected token: '\]'$/, () => 'Unexpected comma in array literal'],
  [/^unexpected token: '(.)/, ([, sign]) => `Unexpected token: ${sign}`],
  [/^Date value is NaN$/, () => 'Date is invalid.'],
  [/^expecting hex digit$/, () => 'Malformed URI sequence.'],
];
// findScriptPosition returns the first line and column of the script in a stack trace, or an empty array.
const findScriptPosition = (stack) => (/<eval>:(\d+):(\d+)/.exec(stack) || []).slice(1).map(Number);
const translatedErrorTypes = [TypeError, ReferenceError, RangeError, SyntaxError, URIError];
Object.defineProperties(Error.prototype, {
  // The source rewriter inserts a call to this method at the start of each catch block.
  inWordsOfRhino: { value() {
    if (!translatedErrorTypes.some((C) => this instanceof C)) return;
    for (const [words, translate] of rhinoMessages) {
      const found = words.exec(this.message);
      if (found === null) continue;
      const place = findScriptPosition(String(this.stack).split('\n')[0]); // empty if the error is in a library script
      const [called, after] = place.length > 0 ? callHost('source', ...place) : ['', ''];
      this.message = translate(found, { called, after });
      return;
    }
  } },
  lineNumber: { get() { return findScriptPosition(this.stack)[0]; }, configurable: true },
});
