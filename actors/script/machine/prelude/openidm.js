// Users and mails as IDM has them.
const phrases = { 400: 'Bad Request', 403: 'Forbidden', 404: 'Not Found', 409: 'Conflict', 412: 'Precondition Failed', 500: 'Internal Server Error', 501: 'Not Implemented' };
const refusedWith = (code, message) => {
  const e = javaError('org.forgerock.openam.scripting.wrappers.ResourceExceptionScriptAdapter', message, code);
  return Object.defineProperties(e, { javaException: { value: Object.assign(e.javaException, { getReason: () => phrases[code] || '', isServerError: () => code >= 500 }) } });
};
const unsupported = (what) => refusedWith(501, `${what} is not supported: this server emulates IDM only for users and emails`);
const usersPath = /^managed\/(?:\w+_)?user(?:\/(.+))?$/;
const idIn = (path) => {
  const [, id] = usersPath.exec(valueText(path)) || [];
  if (id === undefined) throw unsupported(valueText(path));
  return decodeURIComponent(id);
};

// A user's version is a digest of what is stored.
const versionOf = (user) => ask('digest', 'SHA-256', ask('bytes', JSON.stringify(Object.entries(user.attributes).sort(([a], [b]) => (a < b ? -1 : 1))))).slice(0, 8).map((b) => (b & 255).toString(16).padStart(2, '0')).join('');
const always = ['_id', '_rev'];
// IDM has a name of its own for whether a user may log in.
const storedAs = { accountStatus: 'inetUserStatus' };
const objectOf = (user, fields) => {
  const all = { _id: user.name, _rev: versionOf(user), userName: user.name };
  for (const [name, values] of Object.entries(user.attributes)) all[name] = values.length === 1 ? values[0] : values;
  all.accountStatus = String(all.inetUserStatus ?? 'active').toLowerCase();
  const wanted = within(fields || []).flatMap((f) => String(f).replace(/^\//, '').split(','));
  return java(wanted.length === 0 || wanted.includes('*') ? all : Object.fromEntries(Object.entries(all).filter(([name]) => always.includes(name) || wanted.includes(name))));
};
const valuesFor = (value) => (value === null || value === undefined ? [] : [].concat(value).map((one) => (one !== null && typeof one === 'object' ? JSON.stringify(one) : String(one))));
const changed = (path, version, attributes, fields) => {
  const id = idIn(path);
  const user = identities.look(id);
  if (user === null) throw refusedWith(404, `Object ${id} not found in managed/user`);
  const current = versionOf(user);
  if (version !== null && String(version) !== current) throw refusedWith(412, `The resource could not be accessed because the expected version '${version}' does not match the current version '${current}'`);
  try {
    const all = {};
    for (const [name, values] of Object.entries(attributes(user))) {
      const stored = storedAs[name] || name;
      const wanted = stored === name ? values : values.map((one) => one.replace(/^./, (sign) => sign.toUpperCase()));
      if (String(wanted) !== String(user.attributes[stored] || [])) all[stored] = wanted;
    }
    return objectOf(Object.keys(all).length === 0 ? user : identities.change(id, all), fields);
  } catch (e) {
    throw e.javaException && e.javaException.getCode ? refusedWith(e.javaException.getCode(), e.javaException.getMessage()) : e;
  }
};

// A filter says of a user whether he fits, and who can fit at all: those that an "eq" finds, by name
// before others. It is null where it cannot be read.
const naming = ['_id', 'userName', 'uid'];
const folded = (value) => value.trim().toLowerCase();
const operators = { eq: (had, value) => had === value, sw: (had, value) => had.startsWith(value), co: (had, value) => had.includes(value), pr: () => true };
const comparison = (name, operator, value) => {
  const named = naming.includes(name);
  return {
    named,
    fits: (user) => (named ? [user.name] : identities.values(user.name, name)).some((one) => operators[operator](folded(one), folded(value))),
    found: () => (operator === 'eq' ? [named ? identities.look(value) : ask('search', name, value)].filter((user) => user !== null) : null),
  };
};
const filterOf = (filter) => {
  const words = filter.match(/"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[()!]|[^\s()!"']+/g) || [];
  const is = (word) => String(words[0]).toLowerCase() === word && words.shift() !== undefined;
  const one = () => {
    if (is('(')) { const inside = any(); return is(')') ? inside : null; }
    if (is('!')) { const not = one(); return not && { fits: (user) => !not.fits(user), found: () => null }; }
    if (is('true')) return { fits: () => true, found: () => null };
    const [name, operator] = [String(words.shift()).replace(/^\//, ''), String(words.shift()).toLowerCase()];
    if (!Object.hasOwn(operators, operator)) return null;
    const value = operator === 'pr' ? '' : words.shift();
    return value === undefined ? null : comparison(storedAs[name] || name, operator, value.replace(/^(["'])(.*)\1$/s, '$2').replace(/\\(.)/g, '$1'));
  };
  const all = () => {
    const parts = [one()];
    while (is('and')) parts.push(one());
    if (parts.includes(null)) return null;
    const finding = () => [...parts].sort((a, b) => Boolean(b.named) - Boolean(a.named)).reduce((users, part) => users || part.found(), null);
    return { fits: (user) => parts.every((part) => part.fits(user)), found: finding };
  };
  const any = () => {
    const parts = [all()];
    while (is('or')) parts.push(all());
    if (parts.includes(null)) return null;
    const finding = () => parts.reduce((users, part) => { const more = users && part.found(); return more && [...users, ...more]; }, []);
    return { fits: (user) => parts.some((part) => part.fits(user)), found: finding };
  };
  const read = any();
  return words.length === 0 ? read : null;
};

class Idm extends JavaObject {
  read(path, parameters = null, fields = null) {
    const user = identities.look(idIn(path));
    return user === null ? null : objectOf(user, fields);
  }
  query(path, parameters, fields = null) {
    if (!usersPath.test(valueText(path))) throw unsupported(valueText(path));
    const { _queryFilter: filter, _queryId: id, _queryExpression: expression, _fields: wanted } = raw(parameters) || {};
    if ([filter, id, expression].filter((one) => one !== undefined).length !== 1) throw refusedWith(400, 'You must use exactly one of [_queryId, _queryExpression, _queryFilter].');
    const read = filter === undefined ? null : filterOf(String(filter));
    const users = read && read.found();
    if (!users) throw unsupported(`the query ${filter ?? id ?? expression}, which does not select users with "eq",`);
    const fitting = users.filter((user, i) => read.fits(user) && users.findIndex((other) => other.name === user.name) === i);
    const result = fitting.map((user) => objectOf(user, fields || (wanted && [].concat(wanted))));
    return new JavaMap({ pagedResultsCookie: null, totalPagedResultsPolicy: 'NONE', totalPagedResults: -1, resultCount: result.length, result: listOf(result) });
  }
  update(path, version, value, parameters = null, fields = null) {
    const attributes = {};
    for (const [name, one] of Object.entries(raw(value))) if (!name.startsWith('_') && name !== 'userName') attributes[name] = valuesFor(raw(one));
    return changed(path, version, () => attributes, fields);
  }
  patch(path, version, operations, parameters = null, fields = null) {
    if (!isArray(operations)) throw wrongKind;
    return changed(path, version, (user) => {
      const attributes = {};
      for (const { operation, field, value } of raw(operations).map(raw)) {
        const name = String(field).replace(/^\//, '').replace(/\/-$/, '');
        const had = attributes[name] || user.attributes[name] || [];
        const values = valuesFor(raw(value));
        if (!['add', 'replace', 'remove'].includes(operation) || operation !== 'remove' && (value === null || value === undefined)) {
          throw refusedWith(400, `The request could not be processed because the provided content is not a valid JSON patch: ${operation} ${field}`);
        }
        if (operation === 'remove') attributes[name] = values.length === 0 ? [] : had.filter((one) => !values.includes(one));
        else attributes[name] = operation === 'add' && /\/-$/.test(field) ? [...had, ...values] : values;
      }
      return attributes;
    }, fields);
  }
  action(path, name, content = null, parameters = null, fields = null) {
    if (String(path) !== 'external/email' || name !== 'sendTemplate') throw unsupported(`${path}?_action=${name}`);
    const mail = raw(content) || {};
    const readers = [mail.to, mail.cc, mail.bcc].flatMap((some) => [].concat(some ?? [])).flatMap((some) => String(some).split(/,(?=(?:[^"]*"[^"]*")*[^"]*$)/)).map((one) => one.trim()).filter(Boolean);
    if (!mail.templateName || readers.length === 0) throw refusedWith(400, 'an email requires the fields templateName and to');
    // Each reader gets a mail of their own.
    for (const one of readers) ask('mail', String(mail.templateName), one, [].concat(mail.locale || []).map(String), mail.object || {});
    return new JavaMap({ status: 'OK', message: 'Email sent' });
  }
  create(path, id, content, parameters = null, fields = null) { throw unsupported(`creating ${path}`); }
  delete(path, version, parameters = null, fields = null) { throw unsupported(`deleting ${path}`); }
}
const openidm = new (javaClass('org.forgerock.openam.scripting.wrappers.IdmIntegrationServiceScriptWrapper', Idm))();
binders.push(() => ({ openidm }));
