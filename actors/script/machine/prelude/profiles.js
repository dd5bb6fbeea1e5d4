// What scripts find that say what an identity provider's profile means.

// Groovy reads a member of a JsonValue as a property.
const dotted = (value) => new Proxy(value, {
  get: (of, name, self) => (typeof name === 'symbol' || name in of ? Reflect.get(of, name, self) : dotted(of.get(name))),
});
binders.push(({ profile }) => {
  if (!profile) return {};
  const shown = (all) => (older ? dotted(new JsonValue(java(all))) : java(all));
  return { selectedIdp: profile.provider, rawProfile: shown(profile.raw), normalizedProfile: shown(profile.normalized) };
});
