// What Rhino has beside today's JavaScript: functions of arrays and texts as those of their classes,
// and toSource.
const generic = (C, names) => {
  for (const name of names) {
    if (!Object.hasOwn(C, name)) Object.defineProperty(C, name, { value: (self, ...args) => C.prototype[name].apply(C === String ? String(self) : self, args), writable: true, configurable: true });
  }
};
generic(Array, ['join', 'reverse', 'sort', 'push', 'pop', 'shift', 'unshift', 'splice', 'concat', 'slice', 'indexOf', 'lastIndexOf', 'every', 'filter', 'forEach', 'map', 'some', 'find', 'findIndex', 'reduce', 'reduceRight']);
generic(String, ['charAt', 'charCodeAt', 'indexOf', 'lastIndexOf', 'split', 'substring', 'substr', 'slice', 'toLowerCase', 'toUpperCase', 'toLocaleLowerCase', 'toLocaleUpperCase', 'concat', 'equalsIgnoreCase', 'match', 'search', 'replace', 'localeCompare']);

// What the last match has found is not kept.
for (let i = 1; i < 10; i++) Object.defineProperty(RegExp, `$${i}`, { get() { throw new InternalError(`RegExp.$${i} is not supported: use the result of exec or match`); }, configurable: true });

// sourceOf writes a value down as a script has it. Only what stands by itself has brackets.
const sourceOf = (x, inside = false) => {
  if (typeof x === 'string') return JSON.stringify(x);
  if (typeof x === 'function') return `(${x})`;
  if (x === null || typeof x !== 'object') return String(x);
  if (isArray(x)) return `[${[...x].map((one) => sourceOf(one, true)).join(', ')}]`;
  if (x instanceof RegExp) return String(x);
  if (x instanceof SystemDate) return `(new Date(${x.getTime()}))`;
  if (x instanceof Error) return `(new ${x.name}(${sourceOf(x.message)}, ""))`;
  if (x instanceof String || x instanceof Number || x instanceof Boolean) return `(new ${x.constructor.name}(${sourceOf(x.valueOf())}))`;
  const all = `{${Object.keys(x).map((key) => `${/^[A-Za-z_$][\w$]*$/.test(key) ? key : `'${key}'`}:${sourceOf(x[key], true)}`).join(', ')}}`;
  return inside ? all : `(${all})`;
};
Object.defineProperty(Object.prototype, 'toSource', { value() { return sourceOf(Object(this)); }, writable: true, configurable: true });
Object.defineProperty(globalThis, 'uneval', { value: (x) => sourceOf(x), writable: true, configurable: true });
