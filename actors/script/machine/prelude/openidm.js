// The openidm binding, which emulates IDM's API for managed users and email.
const reasonPhrases = { 400: 'Bad Request', 403: 'Forbidden', 404: 'Not Found', 409: 'Conflict', 412: 'Precondition Failed', 500: 'Internal Server Error', 501: 'Not Implemented' };
const resourceError = (code, message) => {
  const e = javaError('org.forgerock.openam.scripting.wrappers.ResourceExceptionScriptAdapter', message, code);
  return Object.defineProperties(e, { javaException: { value: Object.assign(e.javaException, { getReason: () => reasonPhrases[code] || '', isServerError: () => code >= 500 }) } });
};
const idmUnsupportedError = (what) => resourceError(501, `${what} is not supported: this server emulates IDM only for users and emails`);
const usersPath = /^managed\/(?:\w+_)?user(?:\/(.+))?$/;
const parseUserID = (path) => {
  const [, id] = usersPath.exec(stringValueOf(path)) || [];
  if (id === undefined) throw idmUnsupportedError(stringValueOf(path));
  return decodeURIComponent(id);
};

// userRevision returns a user's _rev, which is a digest of the stored attributes.
const userRevision = (user) => callHost('digest', 'SHA-256', callHost('bytes', JSON.stringify(Object.entries(user.attributes).sort(([a], [b]) => (a < b ? -1 : 1))))).slice(0, 8).map((b) => (b & 255).toString(16).padStart(2, '0')).join('');
const metadataFields = ['_id', '_rev'];
// idmAttributeNames maps IDM's property names to the stored attribute names, where they differ.
const idmAttributeNames = { accountStatus: 'inetUserStatus' };
const toManagedUser = (user, fields) => {
  const all = { _id: user.name, _rev: userRevision(user), userName: user.name };
  for (const [name, values] of Object.entries(user.attributes)) all[name] = values.length === 1 ? values[0] : values;
  all.accountStatus = String(all.inetUserStatus ?? 'active').toLowerCase();
  const wanted = iterableToArray(fields || []).flatMap((f) => String(f).replace(/^\//, '').split(','));
  return toJava(wanted.length === 0 || wanted.includes('*') ? all : Object.fromEntries(Object.entries(all).filter(([name]) => metadataFields.includes(name) || wanted.includes(name))));
};
const toAttributeValues = (value) => (value === null || value === undefined ? [] : [].concat(value).map((item) => (item !== null && typeof item === 'object' ? JSON.stringify(item) : String(item))));
const updateUser = (path, revision, getChanges, fields) => {
  const id = parseUserID(path);
  const user = identities.lookup(id);
  if (user === null) throw resourceError(404, `Object ${id} not found in managed/user`);
  const current = userRevision(user);
  if (revision !== null && String(revision) !== current) throw resourceError(412, `The resource could not be accessed because the expected version '${revision}' does not match the current version '${current}'`);
  try {
    const all = {};
    for (const [name, values] of Object.entries(getChanges(user))) {
      const stored = idmAttributeNames[name] || name;
      const wanted = stored === name ? values : values.map((item) => item.replace(/^./, (sign) => sign.toUpperCase()));
      if (String(wanted) !== String(user.attributes[stored] || [])) all[stored] = wanted;
    }
    return toManagedUser(Object.keys(all).length === 0 ? user : identities.change(id, all), fields);
  } catch (e) {
    throw e.javaException && e.javaException.getCode ? resourceError(e.javaException.getCode(), e.javaException.getMessage()) : e;
  }
};

// A parsed query filter has two functions. matches(user) evaluates the filter. candidates() looks up the
// users that can match, using an "eq" comparison (preferably on the user name), and returns null if the
// filter has no usable "eq". parseQueryFilter returns null for invalid syntax.
const userNameFields = ['_id', 'userName', 'uid'];
const normalizeValue = (value) => value.trim().toLowerCase();
const operators = { eq: (actual, value) => actual === value, sw: (actual, value) => actual.startsWith(value), co: (actual, value) => actual.includes(value), pr: () => true };
const comparisonFilter = (name, operator, value) => {
  const named = userNameFields.includes(name);
  return {
    named,
    matches: (user) => (named ? [user.name] : identities.values(user.name, name)).some((item) => operators[operator](normalizeValue(item), normalizeValue(value))),
    candidates: () => (operator === 'eq' ? [named ? identities.lookup(value) : callHost('search', name, value)].filter((user) => user !== null) : null),
  };
};
const parseQueryFilter = (filter) => {
  const tokens = filter.match(/"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[()!]|[^\s()!"']+/g) || [];
  const accept = (word) => String(tokens[0]).toLowerCase() === word && tokens.shift() !== undefined;
  const parsePrimary = () => {
    if (accept('(')) { const inside = parseOr(); return accept(')') ? inside : null; }
    if (accept('!')) { const not = parsePrimary(); return not && { matches: (user) => !not.matches(user), candidates: () => null }; }
    if (accept('true')) return { matches: () => true, candidates: () => null };
    const [name, operator] = [String(tokens.shift()).replace(/^\//, ''), String(tokens.shift()).toLowerCase()];
    if (!Object.hasOwn(operators, operator)) return null;
    const value = operator === 'pr' ? '' : tokens.shift();
    return value === undefined ? null : comparisonFilter(idmAttributeNames[name] || name, operator, value.replace(/^(["'])(.*)\1$/s, '$2').replace(/\\(.)/g, '$1'));
  };
  const parseAnd = () => {
    const parts = [parsePrimary()];
    while (accept('and')) parts.push(parsePrimary());
    if (parts.includes(null)) return null;
    const findCandidates = () => [...parts].sort((a, b) => Boolean(b.named) - Boolean(a.named)).reduce((users, part) => users || part.candidates(), null);
    return { matches: (user) => parts.every((part) => part.matches(user)), candidates: findCandidates };
  };
  const parseOr = () => {
    const parts = [parseAnd()];
    while (accept('or')) parts.push(parseAnd());
    if (parts.includes(null)) return null;
    const findCandidates = () => parts.reduce((users, part) => { const more = users && part.candidates(); return more && [...users, ...more]; }, []);
    return { matches: (user) => parts.some((part) => part.matches(user)), candidates: findCandidates };
  };
  const read = parseOr();
  return tokens.length === 0 ? read : null;
};

class Idm extends JavaObject {
  read(path, parameters = null, fields = null) {
    const user = identities.lookup(parseUserID(path));
    return user === null ? null : toManagedUser(user, fields);
  }
  query(path, parameters, fields = null) {
    if (!usersPath.test(stringValueOf(path))) throw idmUnsupportedError(stringValueOf(path));
    const { _queryFilter: filter, _queryId: id, _queryExpression: expression, _fields: wanted } = toPlain(parameters) || {};
    if ([filter, id, expression].filter((item) => item !== undefined).length !== 1) throw resourceError(400, 'You must use exactly one of [_queryId, _queryExpression, _queryFilter].');
    const read = filter === undefined ? null : parseQueryFilter(String(filter));
    const users = read && read.candidates();
    if (!users) throw idmUnsupportedError(`the query ${filter ?? id ?? expression}, which does not select users with "eq",`);
    const matching = users.filter((user, i) => read.matches(user) && users.findIndex((other) => other.name === user.name) === i);
    const result = matching.map((user) => toManagedUser(user, fields || (wanted && [].concat(wanted))));
    return new JavaMap({ pagedResultsCookie: null, totalPagedResultsPolicy: 'NONE', totalPagedResults: -1, resultCount: result.length, result: listOf(result) });
  }
  update(path, version, value, parameters = null, fields = null) {
    const attributes = {};
    for (const [name, item] of Object.entries(toPlain(value))) if (!name.startsWith('_') && name !== 'userName') attributes[name] = toAttributeValues(toPlain(item));
    return updateUser(path, version, () => attributes, fields);
  }
  patch(path, version, operations, parameters = null, fields = null) {
    if (!isArray(operations)) throw argumentTypeMismatch;
    return updateUser(path, version, (user) => {
      const attributes = {};
      for (const { operation, field, value } of toPlain(operations).map(toPlain)) {
        const name = String(field).replace(/^\//, '').replace(/\/-$/, '');
        const actual = attributes[name] || user.attributes[name] || [];
        const values = toAttributeValues(toPlain(value));
        if (!['add', 'replace', 'remove'].includes(operation) || operation !== 'remove' && (value === null || value === undefined)) {
          throw resourceError(400, `The request could not be processed because the provided content is not a valid JSON patch: ${operation} ${field}`);
        }
        if (operation === 'remove') attributes[name] = values.length === 0 ? [] : actual.filter((item) => !values.includes(item));
        else attributes[name] = operation === 'add' && /\/-$/.test(field) ? [...actual, ...values] : values;
      }
      return attributes;
    }, fields);
  }
  action(path, name, content = null, parameters = null, fields = null) {
    if (String(path) !== 'external/email' || name !== 'sendTemplate') throw idmUnsupportedError(`${path}?_action=${name}`);
    const mail = toPlain(content) || {};
    const recipients = [mail.to, mail.cc, mail.bcc].flatMap((some) => [].concat(some ?? [])).flatMap((some) => String(some).split(/,(?=(?:[^"]*"[^"]*")*[^"]*$)/)).map((item) => item.trim()).filter(Boolean);
    if (!mail.templateName || recipients.length === 0) throw resourceError(400, 'an email requires the fields templateName and to');
    // Send a separate email to each recipient.
    for (const item of recipients) callHost('mail', String(mail.templateName), item, [].concat(mail.locale || []).map(String), mail.object || {});
    return new JavaMap({ status: 'OK', message: 'Email sent' });
  }
  create(path, id, content, parameters = null, fields = null) { throw idmUnsupportedError(`creating ${path}`); }
  delete(path, version, parameters = null, fields = null) { throw idmUnsupportedError(`deleting ${path}`); }
}
const openidm = new (javaClass('org.forgerock.openam.scripting.wrappers.IdmIntegrationServiceScriptWrapper', Idm))();
binders.push(() => ({ openidm }));
