// Java's lists, sets and arrays. Each is a JavaScript array whose Java methods take precedence.
class JavaArray extends Array {
  static get [Symbol.species]() { return Array; }
  // A char array converts to its characters, because scripts call String(callback.getPassword()).
  toString() { return this.kind === 'char' ? String.fromCharCode(...this) : `${{ byte: '[B', text: '[Ljava.lang.String;' }[this.kind] || '[Ljava.lang.Object;'}@1`; }
  toJSON() { return this.kind === 'char' ? String(this).split('') : [...this]; }
  getClass() { return getJavaClass(this); }
}
classNames.set(JavaArray, 'java.lang.Object[]');
const arrayOf = (kind, values) => {
  const created = new JavaArray();
  Object.defineProperty(created, 'kind', { value: kind });
  for (const value of values) created.push(typeof value === 'string' ? toJavaString(value) : value);
  return created;
};

class JavaList extends Array {
  static get [Symbol.species]() { return Array; }
}
// listOptions maps each list to its options:
// - fixed: "size" forbids resizing, and "all" forbids any change.
// - whole: integer elements are Java Integers, because they came from JSON.
// - order: the list is a set, ordered by "linked", "hash" or a comparator.
// - onRemove: called for each removed element, so that a view such as keySet can update its map.
const listOptions = new WeakMap();
const withListOptions = (list, rule) => { listOptions.set(list, rule); return list; };
const appendAll = (list, values) => { for (const value of values) insertElement(list, list.length, value); return list; };
const listOf = (values, rule = {}) => withListOptions(appendAll(withListOptions(new JavaList(), {}), values), rule);
const setOf = (values, order = 'linked', fixed = undefined) => {
  const rule = { order, keys: new Set() };
  const set = appendAll(withListOptions(new JavaSet(), rule), values);
  rule.fixed = fixed;
  return set;
};

// javaElementAt returns element i, boxed as an Integer if the list holds Java integers.
const javaElementAt = (list, i) => ((listOptions.get(list) || {}).whole && Number.isInteger(list[i]) ? new Integer(list[i]) : list[i]);
const requireMutable = (list, resized = true) => {
  const { fixed } = listOptions.get(list) || {};
  if (fixed === 'all' || fixed && resized) throw javaError('java.lang.UnsupportedOperationException', null);
};
const insertElement = (list, at, value) => {
  const rule = listOptions.get(list) || {};
  const kept = typeof value === 'string' ? toJavaString(value) : value;
  if (rule.order === undefined) {
    list.splice(at, 0, kept);
    return true;
  }
  const key = toMapKey(value);
  if (rule.keys.has(key)) return false;
  rule.keys.add(key);
  list.splice(findInsertIndex(list, rule, value), 0, kept);
  return true;
};
const findInsertIndex = (set, rule, value) => {
  let before = () => false;
  if (rule.order === 'hash') {
    if (rule.keys.size > 0.75 * rule.table) {
      rule.table *= 2;
      set.splice(0, set.length, ...sortByBucket([...set], rule.table));
    }
    before = (x) => hashBucket(x, rule.table) > hashBucket(value, rule.table);
  } else if (rule.order !== 'linked') {
    before = (x) => rule.order(x, value) > 0;
  }
  const at = set.findIndex(before);
  return at < 0 ? set.length : at;
};
const removeAt = (list, at) => {
  const { keys, onRemove } = listOptions.get(list) || {};
  if (keys) keys.delete(toMapKey(list[at]));
  if (onRemove) onRemove(list[at], at);
  return list.splice(at, 1)[0];
};
const retainIf = (list, predicate) => {
  requireMutable(list);
  const before = list.length;
  for (let i = list.length - 1; i >= 0; i--) if (!predicate(list[i])) removeAt(list, i);
  return list.length < before;
};
const indexOfElement = (list, x) => list.findIndex((y) => javaEquals(x, y));
const checkedElementAt = (list, i) => {
  if (!(i >= 0 && i < list.length)) throw javaError('java.lang.IndexOutOfBoundsException', `Index ${i} out of bounds for length ${list.length}`);
  return list[i];
};
const requireElement = (list, i) => {
  if (list.length === 0) throw javaError('java.util.NoSuchElementException', null);
  return list[i < 0 ? list.length - 1 : i];
};
const elementOrNull = (list, i) => (list.length === 0 ? null : list.at(i));
const toComparator = (f) => (f === null || f === undefined ? compare : adaptFunction(f));

// iterableToArray copies an array or a Java Iterable into a JavaScript array.
const iterableToArray = (x) => {
  if (isArray(x)) return [...x];
  if (x === null || typeof x !== 'object' || typeof x.iterator !== 'function') throw illegalArgument(`${stringValueOf(x)} is not a collection`);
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
      return toScript(list[next++]);
    },
    remove() { requireMutable(list); removeAt(list, --next); },
  };
};

class ListMethods {
  get(i) { return checkedElementAt(this, i); }
  getFirst() { return requireElement(this, 0); }
  getLast() { return requireElement(this, -1); }
  size() { return this.length; }
  isEmpty() { return this.length === 0; }
  contains(x) { return indexOfElement(this, x) >= 0; }
  containsAll(others) { return iterableToArray(others).every((x) => indexOfElement(this, x) >= 0); }
  indexOf(x, from = 0) { return indexOfElement(this, x); }
  lastIndexOf(x, from = 0) { return this.findLastIndex((y) => javaEquals(x, y)); }
  add(i, x = undefined) {
    requireMutable(this);
    if (x === undefined) return insertElement(this, this.length, i);
    if (i !== this.length) checkedElementAt(this, i);
    insertElement(this, i, x);
    return undefined;
  }
  addAll(i, others = undefined) {
    requireMutable(this);
    let [from, changed] = others === undefined ? [this.length, false] : [i, false];
    for (const x of iterableToArray(others === undefined ? i : others)) changed = insertElement(this, from++, x) || changed;
    return changed;
  }
  set(i, x) { requireMutable(this, false); const previous = checkedElementAt(this, i); this[i] = typeof x === 'string' ? toJavaString(x) : x; return previous; }
  remove(x) {
    requireMutable(this);
    if (typeof x === 'number' && !(listOptions.get(this) || {}).order) { checkedElementAt(this, x); return removeAt(this, x); }
    const i = indexOfElement(this, x);
    if (i >= 0) removeAt(this, i);
    return i >= 0;
  }
  removeAll(others) { const all = iterableToArray(others); return retainIf(this, (x) => indexOfElement(all, x) < 0); }
  retainAll(others) { const all = iterableToArray(others); return retainIf(this, (x) => indexOfElement(all, x) >= 0); }
  removeIf(test) { const gone = adaptFunction(test); return retainIf(this, (x) => !gone(x)); }
  clear() { retainIf(this, () => false); }
  toArray(like = null) { return arrayOf('object', this); }
  iterator() { return iteratorOf(this); }
  listIterator() { return iteratorOf(this); }
  subList(from, to) { if (from > to || to > this.length) checkedElementAt(this, to); return listOf(this.slice(from, to), { ...listOptions.get(this) }); }
  forEach(f) { const each = adaptFunction(f); for (let i = 0; i < this.length; i++) each(this[i], i, this); }
  replaceAll(f) { requireMutable(this, false); const by = adaptFunction(f); for (let i = 0; i < this.length; i++) this[i] = toScript(by(this[i])); }
  stream() { return streamOf([...this]); }
  equals(other) { return isArray(other) && other.length === this.length && ((listOptions.get(this) || {}).order ? this.every((x) => indexOfElement(other, x) >= 0) : this.every((x, i) => javaEquals(x, other[i]))); }
  hashCode() { return (listOptions.get(this) || {}).order ? this.reduce((h, x) => (h + javaHashCode(x)) | 0, 0) : this.reduce((h, x) => (Math.imul(31, h) + javaHashCode(x)) | 0, 1); }
  getClass() { return getJavaClass(this); }
  asList() { return this; }
  isNull() { return false; }
}
// ListOverrides has the Java methods that replace JavaScript array methods of the same name.
class ListOverrides {
  sort(f = null) { requireMutable(this, false); const by = toComparator(f); Array.prototype.sort.call(this, (a, b) => Number(by(a, b))); }
  toString() {
    const { whole } = listOptions.get(this) || {};
    return `[${[...this].map((x) => (whole && Number.isInteger(x) ? String(x) : elementToString(x))).join(', ')}]`;
  }
}
addFallbackMethods(Array, javaClass('java.util.List', ListMethods));
javaClass('java.util.List', ListOverrides);
classNames.delete(ListOverrides);
for (const { prototype } of [ListMethods, ListOverrides]) {
  const own = Object.getOwnPropertyDescriptors(prototype);
  delete own.constructor;
  Object.defineProperties(JavaList.prototype, own);
}

// JavaSet is a list without duplicates. The subclass determines the iteration order.
class JavaSet extends JavaList {
}
const initCollection = (list, rule, values) => {
  withListOptions(list, rule);
  return values === undefined || typeof values === 'number' ? list : appendAll(list, iterableToArray(values));
};
class ArrayList extends JavaList { constructor(values = undefined) { super(); initCollection(this, {}, values); } }
class LinkedList extends ArrayList {
  addFirst(x) { insertElement(this, 0, x); }
  addLast(x) { insertElement(this, this.length, x); }
  offer(x) { return insertElement(this, this.length, x); }
  push(x) { insertElement(this, 0, x); }
  pop() { requireElement(this, 0); return removeAt(this, 0); }
  removeFirst() { requireElement(this, 0); return removeAt(this, 0); }
  removeLast() { requireElement(this, -1); return removeAt(this, this.length - 1); }
  peek() { return this.length === 0 ? null : this[0]; }
  poll() { return this.length === 0 ? null : removeAt(this, 0); }
  offerFirst(x) { return insertElement(this, 0, x); }
  offerLast(x) { return this.offer(x); }
  peekFirst() { return this.peek(); }
  peekLast() { return this.length === 0 ? null : this[this.length - 1]; }
  pollFirst() { return this.poll(); }
  pollLast() { return this.length === 0 ? null : removeAt(this, this.length - 1); }
}
class Stack extends ArrayList {
  push(x) { insertElement(this, this.length, x); return x; }
  pop() { requireElement(this, 0); return removeAt(this, this.length - 1); }
  peek() { return requireElement(this, -1); }
  empty() { return this.length === 0; }
  search(x) { const at = [...this].reverse().findIndex((y) => javaEquals(x, y)); return at < 0 ? -1 : at + 1; }
}
class HashSet extends JavaSet {
  constructor(values = undefined) {
    super();
    initCollection(this, { order: 'hash', keys: new Set(), table: isArray(values) ? tableSizeFor(Math.max(Math.trunc(values.length / 0.75) + 1, 16)) : 16 }, values);
  }
}
class LinkedHashSet extends JavaSet { constructor(values = undefined) { super(); initCollection(this, { order: 'linked', keys: new Set() }, values); } }
class TreeSet extends JavaSet {
  constructor(values = undefined) {
    super();
    const by = typeof values === 'function' ? adaptFunction(values) : compare;
    initCollection(this, { order: by, keys: new Set() }, typeof values === 'function' ? undefined : values);
  }
  first() { return requireElement(this, 0); }
  last() { return requireElement(this, -1); }
  pollFirst() { return this.length === 0 ? null : removeAt(this, 0); }
  floor(x) { return elementOrNull(this.filter((y) => compare(y, x) <= 0), -1); }
  lower(x) { return elementOrNull(this.filter((y) => compare(y, x) < 0), -1); }
  ceiling(x) { return elementOrNull(this.filter((y) => compare(y, x) >= 0), 0); }
  higher(x) { return elementOrNull(this.filter((y) => compare(y, x) > 0), 0); }
  headSet(to) { return setOf(this.filter((x) => compare(x, to) < 0), compare); }
  tailSet(from) { return setOf(this.filter((x) => compare(x, from) >= 0), compare); }
  descendingSet() { return setOf([...this].reverse()); }
}

// javaInterface registers a Java interface, with a predicate for "instanceof" and optional static methods.
const javaInterface = (name, isInstance, statics = {}) => {
  const created = Object.assign(class extends JavaObject {}, statics);
  Object.defineProperty(created, Symbol.hasInstance, { value: isInstance });
  return javaClass(name, created);
};
javaInterface('java.util.Collection', (x) => x instanceof JavaList);
javaInterface('java.util.List', (x) => x instanceof JavaList && !(x instanceof JavaSet), { of: (...all) => withListOptions(listOf(all), { fixed: 'all' }), copyOf: (all) => withListOptions(listOf(iterableToArray(all)), { fixed: 'all' }) });
javaInterface('java.util.Set', (x) => x instanceof JavaSet, { of: (...all) => setOf(all, 'hash', 'all'), copyOf: (all) => setOf(iterableToArray(all), 'hash', 'all') });
javaInterface('java.util.SortedSet', (x) => x instanceof TreeSet);
const listClasses = { ArrayList, Vector: ArrayList, LinkedList, ArrayDeque: LinkedList, Stack, HashSet, LinkedHashSet, TreeSet };
for (const name of Object.keys(listClasses)) javaClass(`java.util.${name}`, listClasses[name]);
