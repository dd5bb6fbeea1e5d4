// Makes the attributes of an account of what an identity provider has said. Those that it has not told are left out.
var account = {};
var names = {
  userName: "username", mail: "email", givenName: "givenName", sn: "familyName", telephoneNumber: "phone",
  postalAddress: "postalAddress", city: "addressLocality", stateProvince: "addressRegion", postalCode: "postalCode", country: "country"
};
for (var attribute in names) {
  if (normalizedProfile.get(names[attribute])) account[attribute] = normalizedProfile.get(names[attribute]);
}
nodeState.putShared("nameEmptyOrNull", !account.givenName && !account.sn);
account;
