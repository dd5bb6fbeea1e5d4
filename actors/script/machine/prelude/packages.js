// Java packages (java.*, org.*, Packages) and JavaImporter.
const makeCallable = (C, name) => {
  // As in Rhino, calling a class without "new" also creates an instance.
  const created = new Proxy(C, {
    construct: (_, args, of) => Reflect.construct(C, args.map(fromScript), of === created ? C : of),
    apply: (_, __, args) => new C(...args.map(fromScript)),
    get: (_, key) => (key === Symbol.toPrimitive || key === 'toString' && !Object.hasOwn(C, key) ? () => `[JavaClass ${name}]` : C[key]),
  });
  return created;
};
for (const name of Object.keys(classes)) {
  if (typeof classes[name] === 'function') classes[name] = makeCallable(classes[name], name);
  classNames.set(classes[name], name);
}
const findClass = (name) => (Object.hasOwn(classes, name) ? classes[name] : undefined);

// Any property of a package resolves to a registered class, or otherwise to a subpackage. Calling a package
// with a capitalized name throws an error that names the missing class. packagePaths maps each package to
// its name.
const packagePaths = new WeakMap();
const newPackage = (path) => {
  const never = () => { throw new TypeError(`[JavaPackage ${path}] is not a function, it is object.`); };
  const p = new Proxy(/(^|\.)[A-Z]\w*$/.test(path) ? function JavaPackage() {} : {}, {
    get: (_, name) => {
      if (typeof name !== 'string') return undefined;
      if (name === 'toString') return () => `[JavaPackage ${path}]`;
      const full = path === '' ? name : `${path}.${name}`;
      return findClass(full) || newPackage(full);
    },
    apply: never,
    construct: never,
  });
  packagePaths.set(p, path);
  return p;
};

// JavaImporter resolves simple class names in the imported packages and classes, including inside a "with"
// block.
function JavaImporter(...from) {
  const found = {};
  const packages = [];
  const take = (what) => {
    const name = classNames.get(what) || Object.keys(classes).find((item) => classes[item] === what);
    if (packagePaths.has(what)) packages.push(packagePaths.get(what));
    else if (name !== undefined) found[name.slice(name.lastIndexOf('.') + 1)] = what;
  };
  from.forEach(take);
  const find = (name) => {
    if (typeof name !== 'string') return undefined;
    if (Object.hasOwn(found, name)) return found[name];
    const path = packages.find((item) => findClass(`${item}.${name}`));
    return path === undefined ? undefined : findClass(`${path}.${name}`);
  };
  return new Proxy({}, {
    has: (_, name) => find(name) !== undefined,
    get: (_, name) => (name === 'importPackage' || name === 'importClass' ? (...more) => more.forEach(take) : find(name)),
  });
}
const packageGlobals = { JavaImporter, Packages: newPackage(''), java: newPackage('java'), javax: newPackage('javax'), org: newPackage('org'), com: newPackage('com') };
for (const name of Object.keys(packageGlobals)) Object.defineProperty(globalThis, name, { value: packageGlobals[name], writable: true, configurable: true });
