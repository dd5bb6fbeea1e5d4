package config

import (
	"strings"

	"sojourn/internal/users/ldap"
)

// LDAP is an entry of the ldap list. The directories that are stored in the cluster have the same settings and rules.
type LDAP = ldap.Settings

func validateLDAP(v *validator, keyPrefix string, d LDAP) {
	if !strings.HasPrefix(d.Realm, "/") || d.Realm != "/" && strings.HasSuffix(d.Realm, "/") {
		v.addProblem(keyPrefix+"realm", "%q is not a realm such as / or /alpha", d.Realm)
	}
	for _, problem := range d.Validate() {
		v.addProblem(keyPrefix+problem.Attribute, "%s", problem.Detail)
	}
	if (d.BindDN == "") != (d.PasswordFile == "") {
		v.addProblem(keyPrefix+"bindDN", "set both bindDN and passwordFile, or neither")
	}
}
