// Rhino's extensions to standard JavaScript: generic static methods such as Array.join(list), toSource and
// uneval.
const addGenericMethods = (C, names) => {
  for (const name of names) {
    if (!Object.hasOwn(C, name)) Object.defineProperty(C, name, { value: (self, ...args) => C.prototype[name].apply(C === String ? String(self) : self, args), writable: true, configurable: true });
  }
};
addGenericMethods(Array, ['join', 'reverse', 'sort', 'push', 'pop', 'shift', 'unshift', 'splice', 'concat', 'slice', 'indexOf', 'lastIndexOf', 'every', 'filter', 'forEach', 'map', 'some', 'find', 'findIndex', 'reduce', 'reduceRight']);
addGenericMethods(String, ['charAt', 'charCodeAt', 'indexOf', 'lastIndexOf', 'split', 'substring', 'substr', 'slice', 'toLowerCase', 'toUpperCase', 'toLocaleLowerCase', 'toLocaleUpperCase', 'concat', 'equalsIgnoreCase', 'match', 'search', 'replace', 'localeCompare']);

// RegExp.$1 to RegExp.$9 throw an error, because the engine does not remember the last match.
for (let i = 1; i < 10; i++) Object.defineProperty(RegExp, `$${i}`, { get() { throw new InternalError(`RegExp.$${i} is not supported: use the result of exec or match`); }, configurable: true });

// toSourceText returns a value as JavaScript source. Only the outermost object literal is put in
// parentheses.
const toSourceText = (x, nested = false) => {
  if (typeof x === 'string') return JSON.stringify(x);
  if (typeof x === 'function') return `(${x})`;
  if (x === null || typeof x !== 'object') return String(x);
  if (isArray(x)) return `[${[...x].map((item) => toSourceText(item, true)).join(', ')}]`;
  if (x instanceof RegExp) return String(x);
  if (x instanceof SystemDate) return `(new Date(${x.getTime()}))`;
  if (x instanceof Error) return `(new ${x.name}(${toSourceText(x.message)}, ""))`;
  if (x instanceof String || x instanceof Number || x instanceof Boolean) return `(new ${x.constructor.name}(${toSourceText(x.valueOf())}))`;
  const all = `{${Object.keys(x).map((key) => `${/^[A-Za-z_$][\w$]*$/.test(key) ? key : `'${key}'`}:${toSourceText(x[key], true)}`).join(', ')}}`;
  return nested ? all : `(${all})`;
};
Object.defineProperty(Object.prototype, 'toSource', { value() { return toSourceText(Object(this)); }, writable: true, configurable: true });
Object.defineProperty(globalThis, 'uneval', { value: (x) => toSourceText(x), writable: true, configurable: true });
