// JsonValue is org.forgerock.json.JsonValue, through which legacy scripts read node state.
class JsonValue extends JavaObject {
  constructor(value = null) {
    super();
    Object.defineProperty(this, 'value', { value: value instanceof JsonValue ? value.value : isPlain(value) ? new JavaMap(value) : fromScript(value), writable: true });
  }
  static json(value) { return new JsonValue(value); }
  static object(...fields) {
    const created = new JavaMap();
    for (const field of fields) created.put(field.getKey(), field.getValue());
    return created;
  }
  static array(...values) { return listOf(values); }
  static field(name, value) { return new Entry(name, value); }
  getObject() { return this.value; }
  get(key) {
    if (!this.isDefined(key)) return new JsonValue();
    return new JsonValue(this.isMap() ? entriesOf(this.value).find(([name]) => javaEquals(name, key))[1] : javaElementAt(this.value, key));
  }
  put(key, value) {
    if (this.value === null) this.value = new JavaMap();
    if (isArray(this.value)) this.value.set(key, toPlain(value)); else this.value.put(key, value instanceof JsonValue ? value.value : value);
    return this;
  }
  add(key, value = undefined) {
    if (value !== undefined) return this.put(key, value);
    if (this.value === null) this.value = listOf([]);
    this.value.add(key instanceof JsonValue ? key.value : key);
    return this;
  }
  remove(key) { if (this.value !== null) this.value.remove(key); }
  isNull() { return this.value === null; }
  isNotNull() { return this.value !== null; }
  isString() { return typeof this.value === 'string'; }
  isNumber() { return typeof toPlain(this.value) === 'number'; }
  isBoolean() { return typeof this.value === 'boolean'; }
  isMap() { return this.value instanceof JavaMap; }
  isList() { return isArray(this.value); }
  isCollection() { return isArray(this.value); }
  isDefined(key) { return this.isMap() ? this.value.containsKey(key) : this.isList() && key >= 0 && key < this.value.length; }
  contains(x) { return this.isList() && this.value.contains(x); }
  defaultTo(other) { return this.value === null ? new JsonValue(other) : this; }
  expect() { return this; }
  required() { if (this.value === null) throw javaError('org.forgerock.json.JsonValueException', '/: Expecting a value'); return this; }
  copy() { return new JsonValue(toJava(toPlain(this.value))); }
  keys() { return this.isMap() ? this.value.keySet() : setOf(this.isList() ? Object.keys(this.value) : []); }
  size() { return this.isMap() ? this.value.size() : this.isList() ? this.value.length : 0; }
  asString() { return this.typed('string', 'java.lang.String'); }
  asBoolean() { return this.typed('boolean', 'java.lang.Boolean'); }
  asInteger() { const n = this.asNumber(); return n === null ? null : Math.trunc(n); }
  asLong() { return this.asInteger(); }
  asDouble() { return this.asNumber(); }
  asNumber() { return this.typed('number', 'java.lang.Number'); }
  asMap() { return this.kept(this.isMap(), 'java.util.Map'); }
  asList() { return this.kept(this.isList(), 'java.util.List'); }
  asCollection() { return this.asList(); }
  asSet() { return this.value === null ? null : setOf(this.asList()); }
  typed(kind, name) { return toPlain(this.kept(typeof toPlain(this.value) === kind, name)); }
  kept(right, name) {
    if (this.value !== null && !right) throw javaError('org.forgerock.json.JsonValueException', `/: Expecting a ${name}`);
    return this.value;
  }
  iterator() { return iteratorOf([].concat(this.value).map((x) => new JsonValue(x))); }
  stream() { return streamOf([].concat(this.value).map((x) => new JsonValue(x))); }
  toJSON() { return toPlain(this.value); }
  toString() { return formatJsonValue(this.value); }
}
javaClass('org.forgerock.json.JsonValue', JsonValue);
