// Bindings for social login scripts, which normalize the profile from an identity provider.

// withPropertyAccess exposes the members of a JsonValue as properties, as Groovy does.
const withPropertyAccess = (value) => new Proxy(value, {
  get: (of, name, self) => (typeof name === 'symbol' || name in of ? Reflect.get(of, name, self) : withPropertyAccess(of.get(name))),
});
binders.push(({ profile }) => {
  if (!profile) return {};
  const shown = (all) => (isLegacy ? withPropertyAccess(new JsonValue(toJava(all))) : toJava(all));
  return { selectedIdp: profile.provider, rawProfile: shown(profile.raw), normalizedProfile: shown(profile.normalized) };
});
