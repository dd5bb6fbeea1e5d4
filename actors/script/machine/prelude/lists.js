// Java's lists, sets and arrays. Each is an array of JavaScript with Java's methods before its own.
class JavaArray extends Array {
  static get [Symbol.species]() { return Array; }
  // A password is signs, and scripts make a text of them by String(signs) too.
  toString() { return this.kind === 'char' ? String.fromCharCode(...this) : `${{ byte: '[B', text: '[Ljava.lang.String;' }[this.kind] || '[Ljava.lang.Object;'}@1`; }
  toJSON() { return this.kind === 'char' ? String(this).split('') : [...this]; }
  getClass() { return classOf(this); }
}
classNames.set(JavaArray, 'java.lang.Object[]');
const arrayOf = (kind, values) => {
  const made = new JavaArray();
  Object.defineProperty(made, 'kind', { value: kind });
  for (const value of values) made.push(typeof value === 'string' ? text(value) : value);
  return made;
};

class JavaList extends Array {
  static get [Symbol.species]() { return Array; }
}
// rules are what a list keeps to. fixed: "size" or "all" cannot be changed. whole: its numbers are
// whole ones of Java, which came from JSON. order: it is a set, with its values in this order. taken is
// told what is taken out, as a map is by its keys.
const rules = new WeakMap();
const ruled = (list, rule) => { rules.set(list, rule); return list; };
const filledWith = (list, values) => { for (const value of values) insert(list, list.length, value); return list; };
const listOf = (values, rule = {}) => ruled(filledWith(ruled(new JavaList(), {}), values), rule);
const setOf = (values, order = 'linked', fixed = undefined) => {
  const rule = { order, keys: new Set() };
  const set = filledWith(ruled(new JavaSet(), rule), values);
  rule.fixed = fixed;
  return set;
};

// elementOf is a value of a list as Java has it.
const elementOf = (list, i) => ((rules.get(list) || {}).whole && Number.isInteger(list[i]) ? new Integer(list[i]) : list[i]);
const change = (list, resized = true) => {
  const { fixed } = rules.get(list) || {};
  if (fixed === 'all' || fixed && resized) throw javaError('java.lang.UnsupportedOperationException', null);
};
const insert = (list, at, value) => {
  const rule = rules.get(list) || {};
  const kept = typeof value === 'string' ? text(value) : value;
  if (rule.order === undefined) {
    list.splice(at, 0, kept);
    return true;
  }
  const key = keyOf(value);
  if (rule.keys.has(key)) return false;
  rule.keys.add(key);
  list.splice(placeIn(list, rule, value), 0, kept);
  return true;
};
const placeIn = (set, rule, value) => {
  let before = () => false;
  if (rule.order === 'hash') {
    if (rule.keys.size > 0.75 * rule.table) {
      rule.table *= 2;
      set.splice(0, set.length, ...inSlots([...set], rule.table));
    }
    before = (x) => slotOf(x, rule.table) > slotOf(value, rule.table);
  } else if (rule.order !== 'linked') {
    before = (x) => rule.order(x, value) > 0;
  }
  const at = set.findIndex(before);
  return at < 0 ? set.length : at;
};
const take = (list, at) => {
  const { keys, taken } = rules.get(list) || {};
  if (keys) keys.delete(keyOf(list[at]));
  if (taken) taken(list[at], at);
  return list.splice(at, 1)[0];
};
const keepOnly = (list, good) => {
  change(list);
  const before = list.length;
  for (let i = list.length - 1; i >= 0; i--) if (!good(list[i])) take(list, i);
  return list.length < before;
};
const placeOf = (list, x) => list.findIndex((y) => same(x, y));
const at = (list, i) => {
  if (!(i >= 0 && i < list.length)) throw javaError('java.lang.IndexOutOfBoundsException', `Index ${i} out of bounds for length ${list.length}`);
  return list[i];
};
const first = (list, i) => {
  if (list.length === 0) throw javaError('java.util.NoSuchElementException', null);
  return list[i < 0 ? list.length - 1 : i];
};
const nearest = (list, i) => (list.length === 0 ? null : list.at(i));
const comparing = (f) => (f === null || f === undefined ? compare : working(f));

// within are the values of whatever can be gone through.
const within = (x) => {
  if (isArray(x)) return [...x];
  if (x === null || typeof x !== 'object' || typeof x.iterator !== 'function') throw illegal(`${valueText(x)} is not a collection`);
  const all = [];
  for (const i = x.iterator(); i.hasNext();) all.push(i.next());
  return all;
};
const iteratorOf = (list) => {
  let next = 0;
  return {
    hasNext: () => next < list.length,
    next() {
      if (next >= list.length) throw javaError('java.util.NoSuchElementException', null);
      return got(list[next++]);
    },
    remove() { change(list); take(list, --next); },
  };
};

class ListMethods {
  get(i) { return at(this, i); }
  getFirst() { return first(this, 0); }
  getLast() { return first(this, -1); }
  size() { return this.length; }
  isEmpty() { return this.length === 0; }
  contains(x) { return placeOf(this, x) >= 0; }
  containsAll(others) { return within(others).every((x) => placeOf(this, x) >= 0); }
  indexOf(x, from = 0) { return placeOf(this, x); }
  lastIndexOf(x, from = 0) { return this.findLastIndex((y) => same(x, y)); }
  add(i, x = undefined) {
    change(this);
    if (x === undefined) return insert(this, this.length, i);
    if (i !== this.length) at(this, i);
    insert(this, i, x);
    return undefined;
  }
  addAll(i, others = undefined) {
    change(this);
    let [from, changed] = others === undefined ? [this.length, false] : [i, false];
    for (const x of within(others === undefined ? i : others)) changed = insert(this, from++, x) || changed;
    return changed;
  }
  set(i, x) { change(this, false); const was = at(this, i); this[i] = typeof x === 'string' ? text(x) : x; return was; }
  remove(x) {
    change(this);
    if (typeof x === 'number' && !(rules.get(this) || {}).order) { at(this, x); return take(this, x); }
    const i = placeOf(this, x);
    if (i >= 0) take(this, i);
    return i >= 0;
  }
  removeAll(others) { const all = within(others); return keepOnly(this, (x) => placeOf(all, x) < 0); }
  retainAll(others) { const all = within(others); return keepOnly(this, (x) => placeOf(all, x) >= 0); }
  removeIf(test) { const gone = working(test); return keepOnly(this, (x) => !gone(x)); }
  clear() { keepOnly(this, () => false); }
  toArray(like = null) { return arrayOf('object', this); }
  iterator() { return iteratorOf(this); }
  listIterator() { return iteratorOf(this); }
  subList(from, to) { if (from > to || to > this.length) at(this, to); return listOf(this.slice(from, to), { ...rules.get(this) }); }
  forEach(f) { const each = working(f); for (let i = 0; i < this.length; i++) each(this[i], i, this); }
  replaceAll(f) { change(this, false); const by = working(f); for (let i = 0; i < this.length; i++) this[i] = got(by(this[i])); }
  stream() { return streamOf([...this]); }
  equals(other) { return isArray(other) && other.length === this.length && ((rules.get(this) || {}).order ? this.every((x) => placeOf(other, x) >= 0) : this.every((x, i) => same(x, other[i]))); }
  hashCode() { return (rules.get(this) || {}).order ? this.reduce((h, x) => (h + codeOf(x)) | 0, 0) : this.reduce((h, x) => (Math.imul(31, h) + codeOf(x)) | 0, 1); }
  getClass() { return classOf(this); }
  asList() { return this; }
  isNull() { return false; }
}
// OwnMethods are Java's where JavaScript's arrays have others of the same name.
class OwnMethods {
  sort(f = null) { change(this, false); const by = comparing(f); Array.prototype.sort.call(this, (a, b) => Number(by(a, b))); }
  toString() {
    const { whole } = rules.get(this) || {};
    return `[${[...this].map((x) => (whole && Number.isInteger(x) ? String(x) : innerText(x))).join(', ')}]`;
  }
}
beside(Array, javaClass('java.util.List', ListMethods));
javaClass('java.util.List', OwnMethods);
classNames.delete(OwnMethods);
for (const { prototype } of [ListMethods, OwnMethods]) {
  const own = Object.getOwnPropertyDescriptors(prototype);
  delete own.constructor;
  Object.defineProperties(JavaList.prototype, own);
}

// JavaSet is a list without doubles, and has its values in the order of its class.
class JavaSet extends JavaList {
}
const from = (list, rule, values) => {
  ruled(list, rule);
  return values === undefined || typeof values === 'number' ? list : filledWith(list, within(values));
};
class ArrayList extends JavaList { constructor(values = undefined) { super(); from(this, {}, values); } }
class LinkedList extends ArrayList {
  addFirst(x) { insert(this, 0, x); }
  addLast(x) { insert(this, this.length, x); }
  offer(x) { return insert(this, this.length, x); }
  push(x) { insert(this, 0, x); }
  pop() { first(this, 0); return take(this, 0); }
  removeFirst() { first(this, 0); return take(this, 0); }
  removeLast() { first(this, -1); return take(this, this.length - 1); }
  peek() { return this.length === 0 ? null : this[0]; }
  poll() { return this.length === 0 ? null : take(this, 0); }
  offerFirst(x) { return insert(this, 0, x); }
  offerLast(x) { return this.offer(x); }
  peekFirst() { return this.peek(); }
  peekLast() { return this.length === 0 ? null : this[this.length - 1]; }
  pollFirst() { return this.poll(); }
  pollLast() { return this.length === 0 ? null : take(this, this.length - 1); }
}
class Stack extends ArrayList {
  push(x) { insert(this, this.length, x); return x; }
  pop() { first(this, 0); return take(this, this.length - 1); }
  peek() { return first(this, -1); }
  empty() { return this.length === 0; }
  search(x) { const at = [...this].reverse().findIndex((y) => same(x, y)); return at < 0 ? -1 : at + 1; }
}
class HashSet extends JavaSet {
  constructor(values = undefined) {
    super();
    from(this, { order: 'hash', keys: new Set(), table: isArray(values) ? tableFor(Math.max(Math.trunc(values.length / 0.75) + 1, 16)) : 16 }, values);
  }
}
class LinkedHashSet extends JavaSet { constructor(values = undefined) { super(); from(this, { order: 'linked', keys: new Set() }, values); } }
class TreeSet extends JavaSet {
  constructor(values = undefined) {
    super();
    const by = typeof values === 'function' ? working(values) : compare;
    from(this, { order: by, keys: new Set() }, typeof values === 'function' ? undefined : values);
  }
  first() { return first(this, 0); }
  last() { return first(this, -1); }
  pollFirst() { return this.length === 0 ? null : take(this, 0); }
  floor(x) { return nearest(this.filter((y) => compare(y, x) <= 0), -1); }
  lower(x) { return nearest(this.filter((y) => compare(y, x) < 0), -1); }
  ceiling(x) { return nearest(this.filter((y) => compare(y, x) >= 0), 0); }
  higher(x) { return nearest(this.filter((y) => compare(y, x) > 0), 0); }
  headSet(to) { return setOf(this.filter((x) => compare(x, to) < 0), compare); }
  tailSet(from) { return setOf(this.filter((x) => compare(x, from) >= 0), compare); }
  descendingSet() { return setOf([...this].reverse()); }
}

// Interfaces of Java know what is of them. Some make values too.
const interfaceOf = (name, is, makes = {}) => {
  const made = Object.assign(class extends JavaObject {}, makes);
  Object.defineProperty(made, Symbol.hasInstance, { value: is });
  return javaClass(name, made);
};
interfaceOf('java.util.Collection', (x) => x instanceof JavaList);
interfaceOf('java.util.List', (x) => x instanceof JavaList && !(x instanceof JavaSet), { of: (...all) => ruled(listOf(all), { fixed: 'all' }), copyOf: (all) => ruled(listOf(within(all)), { fixed: 'all' }) });
interfaceOf('java.util.Set', (x) => x instanceof JavaSet, { of: (...all) => setOf(all, 'hash', 'all'), copyOf: (all) => setOf(within(all), 'hash', 'all') });
interfaceOf('java.util.SortedSet', (x) => x instanceof TreeSet);
const listClasses = { ArrayList, Vector: ArrayList, LinkedList, ArrayDeque: LinkedList, Stack, HashSet, LinkedHashSet, TreeSet };
for (const name of Object.keys(listClasses)) javaClass(`java.util.${name}`, listClasses[name]);
