// The httpClient binding, for legacy and next-generation scripts.
//
// formEncode encodes a value for application/x-www-form-urlencoded, in which a space is "+".
const formEncode = (x) => encodeURIComponent(stringValueOf(x)).replace(/%20/g, '+').replace(/[!'()~]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);
const formDecode = (x) => decodeURIComponent(x.replace(/\+/g, ' '));
const formContentType = 'application/x-www-form-urlencoded';

// toJSONBody serializes a value as AM does: undefined becomes null, and NaN and Infinity become strings.
const toJSONBody = (value) => JSON.stringify(toPlain(value), (_, x) => {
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

// MultiMap maps names to lists of strings. It holds HTTP headers (case-insensitive, with fold set) and
// forms.
class MultiMap extends JavaObject {
  #fold;
  #all = new Map(); // normalized name -> [original name, values]
  constructor(fold = false) { super(); this.#fold = fold; }
  #key(name) { return this.#fold ? stringValueOf(name).toLowerCase() : stringValueOf(name); }
  get(name) {
    const field = this.#all.get(this.#key(name));
    if (field === undefined) return null;
    return this.#fold ? new Header(...field) : listOf(field[1]);
  }
  getFirst(name) { const field = this.#all.get(this.#key(name)); return field ? field[1][0] : null; }
  add(name, value = undefined) {
    if (name instanceof Header) { this.add(name.getName(), name.getValues()); return; }
    if (value === null) return;
    if (this.#fold && typeof value !== 'string' && !isArray(value)) throw illegalArgument(`Cannot add values for key '${name}': ${stringValueOf(value)}`);
    const [first, before] = this.#all.get(this.#key(name)) || [stringValueOf(name), []];
    this.#all.set(this.#key(name), [first, [...before, ...(isArray(value) ? toStrings(value) : [String(value)])]]);
  }
  addAll(fields) { for (const [name, value] of entriesOf(new JavaMap(fields))) this.add(name, fromScript(value)); }
  put(name, value) { const previous = this.get(name); this.remove(name); this.add(name, value); return previous; }
  putAll(fields) { for (const [name, value] of entriesOf(new JavaMap(fields))) this.put(name, fromScript(value)); }
  putSingle(name, value) { this.put(name, value); }
  remove(name) { const previous = this.get(name); this.#all.delete(this.#key(name)); return previous; }
  containsKey(name) { return this.#all.has(this.#key(name)); }
  keySet() { return setOf([...this.#all.values()].map(([name]) => name)); }
  size() { return this.#all.size; }
  isEmpty() { return this.#all.size === 0; }
  copyAsMultiMapOfStrings() { return toMultiValueMap(this.toJSON(), this.#fold); }
  toJSON() { return Object.fromEntries(this.#all.values()); }
  toString() { return String(toJava(this.toJSON())); }
}
javaClass('org.forgerock.http.protocol.Headers', MultiMap);
class Form extends MultiMap {
  fromFormString(form) {
    for (const [name, value] of String(form).split('&').map((pair) => pair.split(/=([^]*)/))) if (value !== undefined) this.add(formDecode(name), formDecode(value));
    return this;
  }
  fromString(form) { return this.fromFormString(form); }
  fromQueryString(query) { return this.fromFormString(query); }
  toFormString() { return Object.entries(this.toJSON()).flatMap(([name, values]) => values.map((value) => `${formEncode(name)}=${formEncode(value)}`)).join('&'); }
  toQueryString() { return this.toFormString().replace(/\+/g, '%20'); }
  toString() { return this.toFormString(); }
  toRequestEntity(request) {
    request.setMethod('POST');
    request.getEntity().setString(this.toFormString());
    request.getHeaders().put('Content-Type', formContentType);
  }
  toRequestQuery(request) { request.setUri(`${String(request.getUri()).replace(/\?.*/, '')}?${this.toQueryString()}`); }
  appendRequestQuery(request) { request.setUri(request.getUri() + (request.getUri().getRawQuery() === null ? '?' : '&') + this.toQueryString()); }
}
javaClass('org.forgerock.http.protocol.Form', Form);

class Entity extends JavaObject {
  #text = '';
  #headers;
  constructor(headers = new MultiMap(true), body = '') { super(); this.#headers = headers; this.#text = body; }
  setString(body) { this.#text = body === null ? '' : stringValueOf(body); }
  setBytes(body) { this.#text = body === null ? '' : callHost('text', bytesOf(body)); }
  setJson(body) {
    this.#text = toJSONBody(body);
    this.#headers.put('Content-Type', 'application/json; charset=UTF-8');
  }
  setEmpty() { this.#text = ''; }
  isEmpty() { return this.#text === ''; }
  getString() { return this.#text; }
  getBytes() { return arrayOf('byte', callHost('bytes', this.#text)); }
  getJson() { return toJava(parseJSON(this.#text)); }
  getForm() { return new Form().fromFormString(this.#text); }
  toString() { return this.#text; }
}
const parseJSON = (body) => {
  try {
    return JSON.parse(body);
  } catch (e) {
    throw javaError('java.io.IOException', `the body is not valid JSON: ${e.message}`);
  }
};
class Message extends JavaObject {
  #headers = new MultiMap(true);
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
  setUri(uri) { this.#uri = uri instanceof JavaURI ? uri : new JavaURI(String(requireNonNull(uri))); return this; }
  getMethod() { return this.#method; }
  setMethod(name) { this.#method = stringValueOf(name); return this; }
  getForm() {
    const form = new Form().fromQueryString((this.#uri && this.#uri.getRawQuery()) || '');
    if (this.getHeaders().getFirst('Content-Type') === formContentType) form.fromFormString(this.getEntity().getString());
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
  constructor(response = { status: 0, reason: '', headers: {}, body: '' }) { super(response.headers, response.body); this.#status = new Status(response.status, response.reason || ''); }
  getStatus() { return this.#status; }
  getCause() { return null; }
}
for (const [name, C] of Object.entries({ Entity, Message, Request, Status, Response })) javaClass(`org.forgerock.http.protocol.${name}`, C);

const sendRequest = (request) => fetchFromHost({ method: (request.getMethod() || 'GET').toUpperCase(), url: String(requireNonNull(request.getUri())), headers: request.getHeaders().toJSON(), body: request.getEntity().getString() });

// SimpleResponse is the result of the legacy httpClient.get and httpClient.post.
class SimpleResponse extends JavaObject {
  #answer;
  constructor(response) { super(); this.#answer = response; }
  getStatusCode() { return this.#answer.status; }
  getReasonPhrase() { return this.#answer.reason || ''; }
  getEntity() { return this.#answer.body; }
  getHeaders() { return toJava(Object.fromEntries(Object.entries(this.#answer.headers || {}).map(([name, values]) => [name, values.join(',')]))); }
  hasHeaders() { return Object.keys(this.#answer.headers || {}).length > 0; }
  getCookies() { return toJava(Object.fromEntries((new Response(this.#answer).getHeaders().copyAsMultiMapOfStrings().get('set-cookie') || []).map((cookie) => String(cookie).split(';')[0].split(/=([^]*)/).slice(0, 2)))); }
  hasCookies() { return !this.getCookies().isEmpty(); }
}
javaClass('org.forgerock.http.client.response.HttpClientResponse', SimpleResponse);
const sendSimpleRequest = (verb, uri, body, data) => {
  const request = new Request().setUri(uri).setMethod(verb);
  if (body !== null) request.setEntity(stringValueOf(body));
  const { headers, cookies } = toPlain(data) || {};
  for (const { field, name = field, value } of headers || []) request.getHeaders().add(name, value);
  if (cookies && cookies.length > 0) request.getHeaders().add('Cookie', cookies.map(({ field, name = field, value }) => `${name}=${value}`).join('; '));
  return new SimpleResponse(sendRequest(request));
};
class LegacyHttpClient extends JavaObject {
  send(request) {
    if (!(request instanceof Request)) throw argumentTypeMismatch;
    return resolvedPromise(new Response(sendRequest(request)));
  }
  get(uri, data = null) { return sendSimpleRequest('GET', uri, null, data); }
  post(uri, body, data = null) { return sendSimpleRequest('POST', uri, body, data); }
}

class NextGenResponse extends JavaObject {
  #body;
  constructor({ status, reason = '', headers, body }) {
    super();
    this.#body = body;
    Object.assign(this, { status, ok: status >= 200 && status < 300, statusText: reason, headers: toMultiValueMap(headers, true) });
  }
  text() { return this.#body; }
  json() {
    const value = parseJSON(this.#body);
    if (!isPlain(value)) throw javaError('org.forgerock.json.JsonValueException', '/: Expecting a java.util.Map');
    return toJava(value);
  }
  formData() { return toJava(new Form().fromFormString(this.#body).toJSON()); }
}
class NextGenHttpClient extends JavaObject {
  send(uri, options = null) {
    if (options !== null && typeof options !== 'object') throw argumentTypeMismatch;
    const { method: verb, headers, body, form, token, clientName } = toPlain(options) || {};
    if (clientName !== undefined && clientName !== null) throw unsupportedError(`the HTTP client ${clientName}`);
    const request = new Request().setUri(uri);
    if (headers) request.getHeaders().addAll(headers);
    if (token) request.getHeaders().add('Authorization', `Bearer ${token}`);
    if (form) setFormBody(request, form);
    else if (options !== null && 'body' in options) request.setEntity(body === undefined ? null : fromScript(body));
    if (verb) request.setMethod(verb);
    return resolvedPromise(new NextGenResponse(sendRequest(request)));
  }
}
const setFormBody = (request, fields) => {
  const form = new Form();
  form.addAll(fields);
  form.toRequestEntity(request);
};
const httpClients = {
  legacy: new (javaClass('org.forgerock.http.client.ChfHttpClient', LegacyHttpClient))(),
  nextGen: new (javaClass('org.forgerock.openam.scripting.wrappers.HttpClientScriptWrapper', NextGenHttpClient))(),
};
javaClass('org.forgerock.openam.scripting.wrappers.ResponseScriptWrapper', NextGenResponse);
binders.push(() => ({ httpClient: isLegacy ? httpClients.legacy : httpClients.nextGen }));
