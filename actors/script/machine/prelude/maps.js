// Java's maps. Entries are properties too, and one that is called like a method hides it.
//
// keyOf is what tells keys apart: a text itself, anything else with a mark.
const keyOf = (x) => {
  const key = given(x);
  return typeof key === 'string' ? key : `\0${typeof key}${key instanceof JavaList || key instanceof JavaObject ? key.hashCode() : ''}${valueText(key)}`;
};

// Java's hash tables give their keys in this order: by the slot of each, and in one slot by age.
const slotOf = (x, table) => { const h = codeOf(x); return (h ^ (h >>> 16)) & (table - 1); };
const inSlots = (all, table) => all.map((x) => [slotOf(x, table), x]).sort((a, b) => a[0] - b[0]).map(([, x]) => x);
const tableFor = (n) => { let table = 1; while (table < n) table *= 2; return table; };

class Entry extends JavaObject {
  constructor(key, value, change = () => {}) { super(); Object.defineProperty(this, 'of', { value: { key, value, change } }); }
  getKey() { return this.of.key; }
  getValue() { return this.of.value; }
  setValue(value) { const was = this.of.value; this.of.change(value); this.of.value = value; return was; }
  equals(other) { return other instanceof Entry && same(this.of.key, other.of.key) && same(this.of.value, other.of.value); }
  hashCode() { return codeOf(this.of.key) ^ codeOf(this.of.value); }
  toString() { return `${valueText(this.of.key)}=${valueText(this.of.value)}`; }
}

// mapOf is a map with what an object in JSON has, fixedMap one that cannot be changed, and entriesOf
// has the keys and values of a map.
let mapOf;
let entriesOf;
let fixedMap;
const taking = (list, taken) => { rules.get(list).taken = taken; return list; };
// mapText is how Java writes a map down. The next generation sees that of maps in lists alone.
const mapText = (map) => `{${entriesOf(map).map(([key, value]) => `${valueText(key)}=${innerText(value)}`).join(', ')}}`;
const innerText = (x) => (x instanceof JavaMap ? mapText(x) : valueText(x));
const plainRule = { order: 'linked', fixed: false, folds: false, fractions: false };
class JavaMap extends JavaObject {
  // An object in JSON is taken apart when a script changes the map, or reads what is none of a plain
  // value. entries are by keyOf, each [key, value]. A rule says how the map keeps them: order is that
  // of its class, fixed forbids changes, and with folds capital letters of keys are as small ones,
  // and fractions says that numbers are JavaScript's.
  #json = null;
  #entries = null;
  #rule = plainRule;
  #table = 16;
  constructor(values = undefined, order = 'linked') {
    super();
    const seen = new Proxy(this, byName);
    targets.set(seen, this);
    if (order !== 'linked') this.#rule = { ...plainRule, order, folds: order === ignoringCase };
    if (typeof values === 'number') this.#table = tableFor(values);
    else if (values !== undefined) this.#copy(values, true);
    return seen;
  }

  static {
    mapOf = (json, rule = plainRule) => {
      const seen = new JavaMap();
      const map = targets.get(seen);
      map.#json = json;
      map.#rule = rule;
      return seen;
    };
    fixedMap = (entries) => {
      const seen = new JavaMap();
      for (const [key, value] of entries) seen.put(key, value);
      targets.get(seen).#rule = { ...plainRule, fixed: true };
      return seen;
    };
    entriesOf = (map) => (targets.get(map) || map).#sorted();
  }

  get #all() {
    if (this.#entries === null) {
      const json = this.#json || {};
      this.#json = null;
      this.#entries = new Map();
      const { fractions } = this.#rule;
      for (const key of Object.keys(json)) {
        this.#entries.set(this.#fold(key), [key, !fractions && Number.isInteger(json[key]) ? new Integer(json[key]) : java(json[key], fractions ? this.#rule : plainRule)]);
      }
    }
    return this.#entries;
  }
  #fold(key) { const k = keyOf(key); return this.#rule.folds ? k.toLowerCase() : k; }
  #change() { if (this.#rule.fixed) throw javaError('java.lang.UnsupportedOperationException', null); }
  #sorted() {
    const all = [...this.#all.values()];
    const { order } = this.#rule;
    if (order === 'linked') return all;
    if (order !== 'hash') return all.sort((a, b) => order(a[0], b[0]));
    return all.map((entry) => [slotOf(entry[0], this.#table), entry]).sort((a, b) => a[0] - b[0]).map(([, entry]) => entry);
  }
  #put(key, value) {
    this.#change();
    const k = this.#fold(key);
    const was = this.#all.get(k);
    this.#all.set(k, [was ? was[0] : key, value]);
    while (this.#all.size > 0.75 * this.#table) this.#table *= 2;
    return was ? was[1] : null;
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
    const map = from instanceof JavaMap ? targets.get(from) || from : null;
    const all = map ? map.#sorted() : isPlain(from) ? Object.entries(from) : null;
    if (all === null) throw illegal(`${valueText(from)} is not a map`);
    if (sized && all.length > 0) this.#table = tableFor(Math.trunc(all.length / 0.75 + 1));
    for (const [key, value] of all) this.#put(key, value);
  }

  static of(...all) { return fixedMap(all.flatMap((key, i) => (i % 2 === 0 ? [[key, all[i + 1]]] : []))); }
  static entry(key, value) { return new Entry(key, value); }
  get(key) { return this.#value(key); }
  getOrDefault(key, other) { return this.containsKey(key) ? this.#value(key) : other; }
  put(key, value) { return this.#put(key, value); }
  putAll(others) { this.#copy(others); }
  putIfAbsent(key, value) { const was = this.#value(key); if (was === null) this.#put(key, value); return was; }
  remove(key) { this.#change(); const was = this.#value(key); this.#all.delete(this.#fold(key)); return was; }
  replaceAll(f) { const by = working(f); for (const [key, value] of this.#sorted()) this.#put(key, by(key, value)); }
  clone() {
    const seen = new (Object.getPrototypeOf(this).constructor)();
    const map = targets.get(seen);
    map.#rule = { ...this.#rule, fixed: false };
    map.#copy(this, true);
    return seen;
  }
  replace(key, value) { return this.containsKey(key) ? this.#put(key, value) : null; }
  computeIfAbsent(key, f) { if (this.#value(key) === null) this.#put(key, working(f)(key)); return this.#value(key); }
  computeIfPresent(key, f) { return this.#value(key) === null ? null : this.compute(key, f); }
  compute(key, f) {
    const value = working(f)(key, this.#value(key));
    if (value === null) this.remove(key); else this.#put(key, value);
    return value;
  }
  merge(key, value, f) { const was = this.#value(key); this.#put(key, was === null ? value : working(f)(was, value)); return this.#value(key); }
  containsKey(key) { return this.#has(key); }
  containsValue(value) { return [...this.#all.values()].some(([, x]) => same(x, value)); }
  size() { return this.#all.size; }
  isEmpty() { return this.#all.size === 0; }
  clear() { this.#change(); this.#all.clear(); }
  // What is taken out of these is taken out of the map.
  keySet() { return taking(setOf(this.#sorted().map(([key]) => key)), (key) => this.remove(key)); }
  values() {
    const all = this.#sorted();
    const keys = all.map(([key]) => key);
    return taking(listOf(all.map(([, value]) => value)), (_, i) => this.remove(keys.splice(i, 1)[0]));
  }
  entrySet() { return taking(setOf(this.#sorted().map(([key, value]) => new Entry(key, value, (other) => this.#put(key, other)))), (entry) => this.remove(entry.getKey())); }
  forEach(f) { const each = working(f); for (const [key, value] of this.#sorted()) each(key, value); }
  equals(other) {
    const map = targets.get(other);
    return map instanceof JavaMap && map.#all.size === this.#all.size && [...this.#all].every(([key, [, value]]) => map.#all.has(key) && same(value, map.#all.get(key)[1]));
  }
  hashCode() { return [...this.#all.values()].reduce((h, [key, value]) => (h + (codeOf(key) ^ codeOf(value))) | 0, 0); }
  toString() { return older ? mapText(this) : jsonText(this); }
  toJSON() {
    const map = targets.get(this) || this;
    if (map.#json !== null) return map.#json;
    return Object.fromEntries(map.#sorted().map(([key, value]) => [valueText(key), raw(value)]));
  }
  asMap() { return this; }
  isNull() { return false; }
}

// byName is how a script finds entries by "map.name", "in" and "for … in".
const byName = {
  get: (map, name) => (typeof name === 'string' && map.containsKey(name) ? map.get(name) : map[name]),
  set: (map, name, value) => { map.put(name, value); return true; },
  has: (map, name) => typeof name === 'string' && map.containsKey(name) || name in map,
  deleteProperty: (map, name) => { map.remove(name); return true; },
  ownKeys: (map) => [...map.keySet()].map(valueText),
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
    firstKey() { return first([...this.keySet()], 0); }
    lastKey() { return first([...this.keySet()], -1); }
    floorKey(key) { return new TreeSet([...this.keySet()]).floor(key); }
    ceilingKey(key) { return new TreeSet([...this.keySet()]).ceiling(key); }
    firstEntry() { return this.isEmpty() ? null : this.entrySet()[0]; }
    lastEntry() { return this.isEmpty() ? null : this.entrySet()[this.size() - 1]; }
    headMap(to) { return this.part((key) => compare(key, to) < 0); }
    tailMap(from) { return this.part((key) => compare(key, from) >= 0); }
    descendingMap() { return this.part(() => true, (a, b) => compare(b, a)); }
    part(good, order = compare) {
      const made = new JavaMap(undefined, order);
      for (const entry of this.entrySet()) if (good(entry.getKey())) made.put(entry.getKey(), entry.getValue());
      return made;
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
interfaceOf('java.util.SortedMap', (x) => x instanceof TreeMap);
javaClass('java.util.AbstractMap', constants(class extends JavaObject {}, { SimpleEntry: Entry }));
