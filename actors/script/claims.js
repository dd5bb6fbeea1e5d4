// What applications are told of a user: the claims of each scope, made of the user's attributes.
// One that is empty is left out.
function first() {
  for (var i = 0; i < arguments.length; i++) {
    var filled = all(arguments[i])[0];
    if (filled) return filled;
  }
  return null;
}
function all(attribute) {
  return Array.from(identity.getAttributeValues(attribute)).filter(function (value) { return value !== ""; });
}
function none(values) {
  return Object.keys(values).every(function (name) { return !values[name]; }) ? null : values;
}

var byScope = {
  profile: function () {
    return {
      name: first("cn", "displayName") || [first("givenName"), first("sn")].filter(Boolean).join(" ") || null,
      given_name: first("givenName"),
      family_name: first("sn"),
      preferred_username: identity.getName(),
      zoneinfo: first("preferredTimezone"),
      locale: first("preferredLocale", "preferredLanguage"),
    };
  },
  email: function () { return {email: first("mail")}; },
  phone: function () { return {phone_number: first("telephoneNumber")}; },
  address: function () {
    var address = {
      formatted: first("postalAddress"),
      locality: first("city", "l"),
      region: first("stateProvince", "st"),
      postal_code: first("postalCode"),
      country: first("country", "co"),
    };
    Object.keys(address).forEach(function (part) { if (!address[part]) delete address[part]; });
    return {address: none(address)};
  },
  groups: function () {
    var groups = all("isMemberOf").concat(all("memberOf")).sort();
    groups = groups.filter(function (group, i) { return group !== groups[i - 1]; });
    return {groups: groups};
  },
};

var values = {};
scopes.forEach(function (scope) { if (byScope[scope]) Object.assign(values, byScope[scope]()); });
({values: values, compositeScopes: {}});
