// Java's Optional and Stream. Stream operations are evaluated eagerly.
class Optional extends JavaObject {
  constructor(value) { super(); Object.defineProperty(this, 'value', { value }); }
  static of(value) { return new Optional(value); }
  static ofNullable(value) { return new Optional(value); }
  static empty() { return new Optional(null); }
  isPresent() { return this.value !== null; }
  isEmpty() { return this.value === null; }
  get() { if (this.value === null) throw javaError('java.util.NoSuchElementException', 'No value present'); return this.value; }
  orElseThrow(f = null) { if (this.value === null && f !== null) throw adaptFunction(f)(); return this.get(); }
  orElse(other) { return this.value === null ? other : this.value; }
  orElseGet(f) { return this.value === null ? adaptFunction(f)() : this.value; }
  ifPresent(f) { if (this.value !== null) adaptFunction(f)(this.value); }
  map(f) { return new Optional(this.value === null ? null : adaptFunction(f)(this.value)); }
  flatMap(f) { return this.value === null ? this : adaptFunction(f)(this.value); }
  filter(f) { return this.value === null || adaptFunction(f)(this.value) ? this : new Optional(null); }
  toString() { return this.value === null ? 'Optional.empty' : `Optional[${stringValueOf(this.value)}]`; }
}
javaClass('java.util.Optional', Optional);

class Stream extends JavaObject {
  constructor(all) { super(); Object.defineProperty(this, 'all', { value: all }); }
  static of(...values) { return streamOf(values); }
  map(f) { const by = adaptFunction(f); return streamOf(this.all.map((x) => by(x))); }
  mapToInt(f) { return this.map(f); }
  mapToObj(f) { return this.map(f); }
  boxed() { return this; }
  flatMap(f) { const by = adaptFunction(f); return streamOf(this.all.flatMap((x) => by(x).all)); }
  filter(f) { const predicate = adaptFunction(f); return streamOf(this.all.filter((x) => predicate(x))); }
  peek(f) { this.all.forEach((x) => adaptFunction(f)(x)); return this; }
  distinct() { return streamOf([...setOf(this.all)]); }
  sorted(f = null) { const by = toComparator(f); return streamOf([...this.all].sort((a, b) => Number(by(a, b)))); }
  limit(n) { return streamOf(this.all.slice(0, n)); }
  skip(n) { return streamOf(this.all.slice(n)); }
  forEach(f) { const each = adaptFunction(f); this.all.forEach((x) => { each(x); }); }
  anyMatch(f) { const predicate = adaptFunction(f); return this.all.some((x) => predicate(x)); }
  allMatch(f) { const predicate = adaptFunction(f); return this.all.every((x) => predicate(x)); }
  noneMatch(f) { const predicate = adaptFunction(f); return !this.all.some((x) => predicate(x)); }
  findFirst() { return new Optional(this.all.length === 0 ? null : fromScript(this.all[0])); }
  findAny() { return this.findFirst(); }
  count() { return this.all.length; }
  sum() { return this.all.reduce((a, b) => a + Number(b), 0); }
  min(f = null) { return this.sorted(f).findFirst(); }
  max(f = null) { return streamOf([...this.sorted(f).all].reverse()).findFirst(); }
  reduce(first, f = undefined) {
    if (f !== undefined) return this.all.reduce((a, b) => adaptFunction(f)(a, b), first);
    return new Optional(this.all.length === 0 ? null : this.all.reduce((a, b) => adaptFunction(first)(a, b)));
  }
  collect(collector) { return typeof collector === 'function' ? collector(this.all) : this.toList(); }
  toList() { return listOf(this.all, { fixed: 'all' }); }
  toArray() { return arrayOf('object', this.all); }
  iterator() { return iteratorOf(this.all); }
}
const streamOf = (values) => new Stream([...values]);
javaClass('java.util.stream.Stream', Stream);
const integerStream = (from, count) => streamOf(Array.from({ length: Math.max(0, count) }, (_, i) => new Integer(from + i)));
javaClass('java.util.stream.IntStream', class extends JavaObject {
  static of(...values) { return streamOf(values); }
  static range(from, to) { return integerStream(from, to - from); }
  static rangeClosed(from, to) { return integerStream(from, to - from + 1); }
});

class Collectors extends JavaObject {
  static toList() { return (all) => listOf(all); }
  static toSet() { return (all) => setOf(all, 'hash'); }
  static joining(by = '', before = '', after = '') { return (all) => before + all.map(stringValueOf).join(by) + after; }
  static counting() { return (all) => all.length; }
  static toMap(key, value) {
    return (all) => {
      const created = new HashMap();
      for (const x of all) created.put(adaptFunction(key)(x), adaptFunction(value)(x));
      return created;
    };
  }
  static groupingBy(f) {
    return (all) => {
      const created = new HashMap();
      for (const x of all) { const key = adaptFunction(f)(x); if (!created.containsKey(key)) created.put(key, listOf([])); created.get(key).add(x); }
      return created;
    };
  }
}
javaClass('java.util.stream.Collectors', Collectors);
