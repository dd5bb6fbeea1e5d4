// Calls to other servers, in the ways of both generations.
//
// coded is how forms are sent: a space is "+", and little stays as it is.
const coded = (x) => encodeURIComponent(valueText(x)).replace(/%20/g, '+').replace(/[!'()~]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);
const decoded = (x) => decodeURIComponent(x.replace(/\+/g, ' '));
const formType = 'application/x-www-form-urlencoded';

// sendable is a value as AM sends it: what JSON has no number for is a text, and nothing is left out.
const sendable = (value) => JSON.stringify(raw(value), (_, x) => {
  if (x === undefined) return null;
  return typeof x === 'number' && !Number.isFinite(x) ? String(x) : x;
}) ?? 'null';

class Header extends JavaObject {
  #name;
  #values;
  constructor(name, values) { super(); this.#name = String(name); this.#values = [].concat(values).map(String); }
  getName() { return this.#name; }
  getValues() { return listOf(this.#values); }
  getFirstValue() { return this.#values[0] ?? null; }
  toString() { return `[${this.#values.map((value) => `${this.#name}: ${value}`).join(', ')}]`; }
}
javaClass('org.forgerock.http.protocol.Header', Header);
classes['org.forgerock.http.header.GenericHeader'] = Header;

// Fields have names with several texts each: headers, whose names are the same in capital letters, and forms.
class Fields extends JavaObject {
  #fold;
  #all = new Map(); // by folded name, each [name, texts]
  constructor(fold = false) { super(); this.#fold = fold; }
  #key(name) { return this.#fold ? valueText(name).toLowerCase() : valueText(name); }
  get(name) {
    const field = this.#all.get(this.#key(name));
    if (field === undefined) return null;
    return this.#fold ? new Header(...field) : listOf(field[1]);
  }
  getFirst(name) { const field = this.#all.get(this.#key(name)); return field ? field[1][0] : null; }
  add(name, value = undefined) {
    if (name instanceof Header) { this.add(name.getName(), name.getValues()); return; }
    if (value === null) return;
    if (this.#fold && typeof value !== 'string' && !isArray(value)) throw illegal(`Cannot add values for key '${name}': ${valueText(value)}`);
    const [first, before] = this.#all.get(this.#key(name)) || [valueText(name), []];
    this.#all.set(this.#key(name), [first, [...before, ...(isArray(value) ? texts(value) : [String(value)])]]);
  }
  addAll(fields) { for (const [name, value] of entriesOf(new JavaMap(fields))) this.add(name, given(value)); }
  put(name, value) { const was = this.get(name); this.remove(name); this.add(name, value); return was; }
  putAll(fields) { for (const [name, value] of entriesOf(new JavaMap(fields))) this.put(name, given(value)); }
  putSingle(name, value) { this.put(name, value); }
  remove(name) { const was = this.get(name); this.#all.delete(this.#key(name)); return was; }
  containsKey(name) { return this.#all.has(this.#key(name)); }
  keySet() { return setOf([...this.#all.values()].map(([name]) => name)); }
  size() { return this.#all.size; }
  isEmpty() { return this.#all.size === 0; }
  copyAsMultiMapOfStrings() { return lists(this.toJSON(), this.#fold); }
  toJSON() { return Object.fromEntries(this.#all.values()); }
  toString() { return String(java(this.toJSON())); }
}
javaClass('org.forgerock.http.protocol.Headers', Fields);
class Form extends Fields {
  fromFormString(form) {
    for (const [name, value] of String(form).split('&').map((pair) => pair.split(/=([^]*)/))) if (value !== undefined) this.add(decoded(name), decoded(value));
    return this;
  }
  fromString(form) { return this.fromFormString(form); }
  fromQueryString(query) { return this.fromFormString(query); }
  toFormString() { return Object.entries(this.toJSON()).flatMap(([name, values]) => values.map((value) => `${coded(name)}=${coded(value)}`)).join('&'); }
  toQueryString() { return this.toFormString().replace(/\+/g, '%20'); }
  toString() { return this.toFormString(); }
  toRequestEntity(request) {
    request.setMethod('POST');
    request.getEntity().setString(this.toFormString());
    request.getHeaders().put('Content-Type', formType);
  }
  toRequestQuery(request) { request.setUri(`${String(request.getUri()).replace(/\?.*/, '')}?${this.toQueryString()}`); }
  appendRequestQuery(request) { request.setUri(request.getUri() + (request.getUri().getRawQuery() === null ? '?' : '&') + this.toQueryString()); }
}
javaClass('org.forgerock.http.protocol.Form', Form);

class Entity extends JavaObject {
  #text = '';
  #headers;
  constructor(headers = new Fields(true), body = '') { super(); this.#headers = headers; this.#text = body; }
  setString(body) { this.#text = body === null ? '' : valueText(body); }
  setBytes(body) { this.#text = body === null ? '' : ask('text', bytesOf(body)); }
  setJson(body) {
    this.#text = sendable(body);
    this.#headers.put('Content-Type', 'application/json; charset=UTF-8');
  }
  setEmpty() { this.#text = ''; }
  isEmpty() { return this.#text === ''; }
  getString() { return this.#text; }
  getBytes() { return arrayOf('byte', ask('bytes', this.#text)); }
  getJson() { return java(parsed(this.#text)); }
  getForm() { return new Form().fromFormString(this.#text); }
  toString() { return this.#text; }
}
const parsed = (body) => {
  try {
    return JSON.parse(body);
  } catch (e) {
    throw javaError('java.io.IOException', `the body is not valid JSON: ${e.message}`);
  }
};
class Message extends JavaObject {
  #headers = new Fields(true);
  #entity;
  constructor(headers = {}, body = '') {
    super();
    for (const [name, values] of Object.entries(headers || {})) this.#headers.add(name, values);
    this.#entity = new Entity(this.#headers, body);
  }
  getHeaders() { return this.#headers; }
  getEntity() { return this.#entity; }
  setEntity(body) {
    if (typeof body === 'string') this.#entity.setString(body);
    else if (body instanceof JavaArray && body.kind === 'byte') this.#entity.setBytes(body);
    else this.#entity.setJson(body);
    return this;
  }
  close() {}
}
class Request extends Message {
  #uri = null;
  #method = null;
  getUri() { return this.#uri; }
  setUri(uri) { this.#uri = uri instanceof Address ? uri : new Address(String(there(uri))); return this; }
  getMethod() { return this.#method; }
  setMethod(name) { this.#method = valueText(name); return this; }
  getForm() {
    const form = new Form().fromQueryString((this.#uri && this.#uri.getRawQuery()) || '');
    if (this.getHeaders().getFirst('Content-Type') === formType) form.fromFormString(this.getEntity().getString());
    return form;
  }
}
class Status extends JavaObject {
  #code;
  #reason;
  constructor(code, reason) { super(); this.#code = code; this.#reason = reason; }
  getCode() { return this.#code; }
  getReasonPhrase() { return this.#reason; }
  isInformational() { return this.#code >= 100 && this.#code < 200; }
  isSuccessful() { return this.#code >= 200 && this.#code < 300; }
  isRedirection() { return this.#code >= 300 && this.#code < 400; }
  isClientError() { return this.#code >= 400 && this.#code < 500; }
  isServerError() { return this.#code >= 500; }
  toString() { return `[Status: ${this.#code} ${this.#reason}]`; }
}
class Response extends Message {
  #status;
  constructor(answer = { status: 0, reason: '', headers: {}, body: '' }) { super(answer.headers, answer.body); this.#status = new Status(answer.status, answer.reason || ''); }
  getStatus() { return this.#status; }
  getCause() { return null; }
}
for (const [name, C] of Object.entries({ Entity, Message, Request, Status, Response })) javaClass(`org.forgerock.http.protocol.${name}`, C);

const sent = (request) => fetched({ method: (request.getMethod() || 'GET').toUpperCase(), url: String(there(request.getUri())), headers: request.getHeaders().toJSON(), body: request.getEntity().getString() });

// What get and post of the first releases give.
class SimpleResponse extends JavaObject {
  #answer;
  constructor(answer) { super(); this.#answer = answer; }
  getStatusCode() { return this.#answer.status; }
  getReasonPhrase() { return this.#answer.reason || ''; }
  getEntity() { return this.#answer.body; }
  getHeaders() { return java(Object.fromEntries(Object.entries(this.#answer.headers || {}).map(([name, values]) => [name, values.join(',')]))); }
  hasHeaders() { return Object.keys(this.#answer.headers || {}).length > 0; }
  getCookies() { return java(Object.fromEntries((new Response(this.#answer).getHeaders().copyAsMultiMapOfStrings().get('set-cookie') || []).map((cookie) => String(cookie).split(';')[0].split(/=([^]*)/).slice(0, 2)))); }
  hasCookies() { return !this.getCookies().isEmpty(); }
}
javaClass('org.forgerock.http.client.response.HttpClientResponse', SimpleResponse);
const simply = (verb, uri, body, data) => {
  const request = new Request().setUri(uri).setMethod(verb);
  if (body !== null) request.setEntity(valueText(body));
  const { headers, cookies } = raw(data) || {};
  for (const { field, name = field, value } of headers || []) request.getHeaders().add(name, value);
  if (cookies && cookies.length > 0) request.getHeaders().add('Cookie', cookies.map(({ field, name = field, value }) => `${name}=${value}`).join('; '));
  return new SimpleResponse(sent(request));
};
class OlderClient extends JavaObject {
  send(request) {
    if (!(request instanceof Request)) throw wrongKind;
    return promised(new Response(sent(request)));
  }
  get(uri, data = null) { return simply('GET', uri, null, data); }
  post(uri, body, data = null) { return simply('POST', uri, body, data); }
}

class Answer extends JavaObject {
  #body;
  constructor({ status, reason = '', headers, body }) {
    super();
    this.#body = body;
    Object.assign(this, { status, ok: status >= 200 && status < 300, statusText: reason, headers: lists(headers, true) });
  }
  text() { return this.#body; }
  json() {
    const value = parsed(this.#body);
    if (!isPlain(value)) throw javaError('org.forgerock.json.JsonValueException', '/: Expecting a java.util.Map');
    return java(value);
  }
  formData() { return java(new Form().fromFormString(this.#body).toJSON()); }
}
class NewerClient extends JavaObject {
  send(uri, options = null) {
    if (options !== null && typeof options !== 'object') throw wrongKind;
    const { method: verb, headers, body, form, token, clientName } = raw(options) || {};
    if (clientName !== undefined && clientName !== null) throw absent(`the HTTP client ${clientName}`);
    const request = new Request().setUri(uri);
    if (headers) request.getHeaders().addAll(headers);
    if (token) request.getHeaders().add('Authorization', `Bearer ${token}`);
    if (form) formed(request, form);
    else if (options !== null && 'body' in options) request.setEntity(body === undefined ? null : given(body));
    if (verb) request.setMethod(verb);
    return promised(new Answer(sent(request)));
  }
}
const formed = (request, fields) => {
  const form = new Form();
  form.addAll(fields);
  form.toRequestEntity(request);
};
const clients = {
  older: new (javaClass('org.forgerock.http.client.ChfHttpClient', OlderClient))(),
  newer: new (javaClass('org.forgerock.openam.scripting.wrappers.HttpClientScriptWrapper', NewerClient))(),
};
javaClass('org.forgerock.openam.scripting.wrappers.ResponseScriptWrapper', Answer);
binders.push(() => ({ httpClient: older ? clients.older : clients.newer }));
