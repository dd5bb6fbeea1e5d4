// Java's maps. Each entry is also a property, and hides a method of the same name.
//
// toMapKey returns the string that identifies a key. Keys that are not strings get a prefix with their type.
const toMapKey = (x) => {
  const key = fromScript(x);
  return typeof key === 'string' ? key : `\0${typeof key}${key instanceof JavaList || key instanceof JavaObject ? key.hashCode() : ''}${stringValueOf(key)}`;
};

// hashBucket returns the bucket of a key in Java's HashMap, which iterates by bucket and then in insertion
// order.
const hashBucket = (x, table) => { const h = javaHashCode(x); return (h ^ (h >>> 16)) & (table - 1); };
const sortByBucket = (all, table) => all.map((x) => [hashBucket(x, table), x]).sort((a, b) => a[0] - b[0]).map(([, x]) => x);
const tableSizeFor = (n) => { let table = 1; while (table < n) table *= 2; return table; };

class Entry extends JavaObject {
  constructor(key, value, change = () => {}) { super(); Object.defineProperty(this, 'of', { value: { key, value, change } }); }
  getKey() { return this.of.key; }
  getValue() { return this.of.value; }
  setValue(value) { const previous = this.of.value; this.of.change(value); this.of.value = value; return previous; }
  equals(other) { return other instanceof Entry && javaEquals(this.of.key, other.of.key) && javaEquals(this.of.value, other.of.value); }
  hashCode() { return javaHashCode(this.of.key) ^ javaHashCode(this.of.value); }
  toString() { return `${stringValueOf(this.of.key)}=${stringValueOf(this.of.value)}`; }
}

// mapOf wraps a JSON object as a map, immutableMap creates a read-only map, and entriesOf returns a map's
// [key, value] pairs. JavaMap's static block assigns them, because they need its private fields.
let mapOf;
let entriesOf;
let immutableMap;
const withRemoveListener = (list, onRemove) => { listOptions.get(list).onRemove = onRemove; return list; };
// mapToString formats a map as Java does: {key=value}. Next-generation scripts see this form only for maps
// inside lists.
const mapToString = (map) => `{${entriesOf(map).map(([key, value]) => `${stringValueOf(key)}=${elementToString(value)}`).join(', ')}}`;
const elementToString = (x) => (x instanceof JavaMap ? mapToString(x) : stringValueOf(x));
const defaultMapOptions = { order: 'linked', fixed: false, folds: false, fractions: false };
class JavaMap extends JavaObject {
  // A map wraps a JSON object lazily: #json is converted to #entries only when an operation needs more than
  // a primitive value. #entries maps toMapKey(key) to [key, value]. #rule holds these options:
  // - order: "linked", "hash" or a comparator.
  // - fixed: the map is read-only.
  // - folds: keys are case-insensitive.
  // - fractions: integers stay JavaScript numbers instead of becoming Java Integers.
  #json = null;
  #entries = null;
  #rule = defaultMapOptions;
  #table = 16;
  constructor(values = undefined, order = 'linked') {
    super();
    const proxy = new Proxy(this, mapProxyHandler);
    proxyTargets.set(proxy, this);
    if (order !== 'linked') this.#rule = { ...defaultMapOptions, order, folds: order === compareIgnoringCase };
    if (typeof values === 'number') this.#table = tableSizeFor(values);
    else if (values !== undefined) this.#copy(values, true);
    return proxy;
  }

  static {
    mapOf = (json, rule = defaultMapOptions) => {
      const proxy = new JavaMap();
      const map = proxyTargets.get(proxy);
      map.#json = json;
      map.#rule = rule;
      return proxy;
    };
    immutableMap = (entries) => {
      const proxy = new JavaMap();
      for (const [key, value] of entries) proxy.put(key, value);
      proxyTargets.get(proxy).#rule = { ...defaultMapOptions, fixed: true };
      return proxy;
    };
    entriesOf = (map) => (proxyTargets.get(map) || map).#sorted();
  }

  get #all() {
    if (this.#entries === null) {
      const json = this.#json || {};
      this.#json = null;
      this.#entries = new Map();
      const { fractions } = this.#rule;
      for (const key of Object.keys(json)) {
        this.#entries.set(this.#fold(key), [key, !fractions && Number.isInteger(json[key]) ? new Integer(json[key]) : toJava(json[key], fractions ? this.#rule : defaultMapOptions)]);
      }
    }
    return this.#entries;
  }
  #fold(key) { const k = toMapKey(key); return this.#rule.folds ? k.toLowerCase() : k; }
  #change() { if (this.#rule.fixed) throw javaError('java.lang.UnsupportedOperationException', null); }
  #sorted() {
    const all = [...this.#all.values()];
    const { order } = this.#rule;
    if (order === 'linked') return all;
    if (order !== 'hash') return all.sort((a, b) => order(a[0], b[0]));
    return all.map((entry) => [hashBucket(entry[0], this.#table), entry]).sort((a, b) => a[0] - b[0]).map(([, entry]) => entry);
  }
  #put(key, value) {
    this.#change();
    const k = this.#fold(key);
    const previous = this.#all.get(k);
    this.#all.set(k, [previous ? previous[0] : key, value]);
    while (this.#all.size > 0.75 * this.#table) this.#table *= 2;
    return previous ? previous[1] : null;
  }
  #value(key) {
    if (this.#json !== null && typeof key === 'string' && !this.#rule.folds && Object.hasOwn(this.#json, key)) {
      const value = this.#json[key];
      if (value === null || typeof value !== 'object') return value;
    }
    const entry = this.#all.get(this.#fold(key));
    return entry ? entry[1] : null;
  }
  #has(key) { return this.#json !== null && typeof key === 'string' && !this.#rule.folds ? Object.hasOwn(this.#json, key) : this.#all.has(this.#fold(key)); }
  #copy(from, sized = false) {
    const map = from instanceof JavaMap ? proxyTargets.get(from) || from : null;
    const all = map ? map.#sorted() : isPlain(from) ? Object.entries(from) : null;
    if (all === null) throw illegalArgument(`${stringValueOf(from)} is not a map`);
    if (sized && all.length > 0) this.#table = tableSizeFor(Math.trunc(all.length / 0.75 + 1));
    for (const [key, value] of all) this.#put(key, value);
  }

  static of(...all) { return immutableMap(all.flatMap((key, i) => (i % 2 === 0 ? [[key, all[i + 1]]] : []))); }
  static entry(key, value) { return new Entry(key, value); }
  get(key) { return this.#value(key); }
  getOrDefault(key, other) { return this.containsKey(key) ? this.#value(key) : other; }
  put(key, value) { return this.#put(key, value); }
  putAll(others) { this.#copy(others); }
  putIfAbsent(key, value) { const previous = this.#value(key); if (previous === null) this.#put(key, value); return previous; }
  remove(key) { this.#change(); const previous = this.#value(key); this.#all.delete(this.#fold(key)); return previous; }
  replaceAll(f) { const by = adaptFunction(f); for (const [key, value] of this.#sorted()) this.#put(key, by(key, value)); }
  clone() {
    const proxy = new (Object.getPrototypeOf(this).constructor)();
    const map = proxyTargets.get(proxy);
    map.#rule = { ...this.#rule, fixed: false };
    map.#copy(this, true);
    return proxy;
  }
  replace(key, value) { return this.containsKey(key) ? this.#put(key, value) : null; }
  computeIfAbsent(key, f) { if (this.#value(key) === null) this.#put(key, adaptFunction(f)(key)); return this.#value(key); }
  computeIfPresent(key, f) { return this.#value(key) === null ? null : this.compute(key, f); }
  compute(key, f) {
    const value = adaptFunction(f)(key, this.#value(key));
    if (value === null) this.remove(key); else this.#put(key, value);
    return value;
  }
  merge(key, value, f) { const previous = this.#value(key); this.#put(key, previous === null ? value : adaptFunction(f)(previous, value)); return this.#value(key); }
  containsKey(key) { return this.#has(key); }
  containsValue(value) { return [...this.#all.values()].some(([, x]) => javaEquals(x, value)); }
  size() { return this.#all.size; }
  isEmpty() { return this.#all.size === 0; }
  clear() { this.#change(); this.#all.clear(); }
  // keySet, values and entrySet return views: removing an element also removes the entry from the map.
  keySet() { return withRemoveListener(setOf(this.#sorted().map(([key]) => key)), (key) => this.remove(key)); }
  values() {
    const all = this.#sorted();
    const keys = all.map(([key]) => key);
    return withRemoveListener(listOf(all.map(([, value]) => value)), (_, i) => this.remove(keys.splice(i, 1)[0]));
  }
  entrySet() { return withRemoveListener(setOf(this.#sorted().map(([key, value]) => new Entry(key, value, (other) => this.#put(key, other)))), (entry) => this.remove(entry.getKey())); }
  forEach(f) { const each = adaptFunction(f); for (const [key, value] of this.#sorted()) each(key, value); }
  equals(other) {
    const map = proxyTargets.get(other);
    return map instanceof JavaMap && map.#all.size === this.#all.size && [...this.#all].every(([key, [, value]]) => map.#all.has(key) && javaEquals(value, map.#all.get(key)[1]));
  }
  hashCode() { return [...this.#all.values()].reduce((h, [key, value]) => (h + (javaHashCode(key) ^ javaHashCode(value))) | 0, 0); }
  toString() { return isLegacy ? mapToString(this) : formatJsonValue(this); }
  toJSON() {
    const map = proxyTargets.get(this) || this;
    if (map.#json !== null) return map.#json;
    return Object.fromEntries(map.#sorted().map(([key, value]) => [stringValueOf(key), toPlain(value)]));
  }
  asMap() { return this; }
  isNull() { return false; }
}

// mapProxyHandler exposes a map's entries as properties, for "map.name", "in" and "for...in".
const mapProxyHandler = {
  get: (map, name) => (typeof name === 'string' && map.containsKey(name) ? map.get(name) : map[name]),
  set: (map, name, value) => { map.put(name, value); return true; },
  has: (map, name) => typeof name === 'string' && map.containsKey(name) || name in map,
  deleteProperty: (map, name) => { map.remove(name); return true; },
  ownKeys: (map) => [...map.keySet()].map(stringValueOf),
  getOwnPropertyDescriptor: (map, name) => (typeof name === 'string' && map.containsKey(name) ? { value: map.get(name), writable: true, enumerable: true, configurable: true } : undefined),
};

const { HashMap, LinkedHashMap, TreeMap } = {
  HashMap: class extends JavaMap { constructor(values = undefined) { super(values, 'hash'); } },
  LinkedHashMap: class extends JavaMap { constructor(values = undefined) { super(values); } },
  TreeMap: class extends JavaMap {
    constructor(values = undefined) {
      const by = typeof values === 'function';
      super(by ? undefined : values, by ? values : compare);
    }
    firstKey() { return requireElement([...this.keySet()], 0); }
    lastKey() { return requireElement([...this.keySet()], -1); }
    floorKey(key) { return new TreeSet([...this.keySet()]).floor(key); }
    ceilingKey(key) { return new TreeSet([...this.keySet()]).ceiling(key); }
    firstEntry() { return this.isEmpty() ? null : this.entrySet()[0]; }
    lastEntry() { return this.isEmpty() ? null : this.entrySet()[this.size() - 1]; }
    headMap(to) { return this.part((key) => compare(key, to) < 0); }
    tailMap(from) { return this.part((key) => compare(key, from) >= 0); }
    descendingMap() { return this.part(() => true, (a, b) => compare(b, a)); }
    part(predicate, order = compare) {
      const created = new JavaMap(undefined, order);
      for (const entry of this.entrySet()) if (predicate(entry.getKey())) created.put(entry.getKey(), entry.getValue());
      return created;
    }
  },
};
javaClass('java.util.Map$Entry', Entry);
javaClass('java.util.Map', JavaMap);
javaClass('java.util.HashMap', HashMap);
javaClass('java.util.LinkedHashMap', LinkedHashMap);
javaClass('java.util.TreeMap', TreeMap);
javaClass('java.util.Properties', class extends HashMap {
  getProperty(key, other = null) { return this.getOrDefault(key, other); }
  setProperty(key, value) { return this.put(key, value); }
});
classes['java.util.Hashtable'] = HashMap;
classes['java.util.concurrent.ConcurrentHashMap'] = HashMap;
javaInterface('java.util.SortedMap', (x) => x instanceof TreeMap);
javaClass('java.util.AbstractMap', defineConstants(class extends JavaObject {}, { SimpleEntry: Entry }));
