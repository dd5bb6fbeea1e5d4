package config

import (
	"strings"

	"sojourn/internal/textfile"
)

// commonKeyAliases maps lowercase configuration keys that other products use to the equivalent
// Sojourn keys. It is used only for suggestions in error messages.
func commonKeyAliases() map[string]string {
	return map[string]string{
		"cors": "http.origins", "http.cors": "http.origins", "http.allowedorigins": "http.origins",
		"port": "http.addr", "listen": "http.addr", "http.port": "http.addr", "http.listen": "http.addr", "http.address": "http.addr",
		"http.bind": "http.addr", "cluster.port": "cluster.addr", "cluster.address": "cluster.addr", "metrics.port": "metrics.addr",
		"publicurl": "http.publicURL", "http.url": "http.publicURL", "http.baseurl": "http.publicURL",
		"http.cert": "http.tlsCert", "http.certfile": "http.tlsCert", "http.key": "http.tlsKey", "http.keyfile": "http.tlsKey",
		"http.trustedproxies": "http.proxies", "cluster.peers": "cluster.join",
		"datadir": "data", "audit.dir": "audit.folder", "audit.directory": "audit.folder",
		"smtp": "mail", "email": "mail", "logging": "log", "tracing": "traces",
		"mail.username": "mail.user", "mail.password": "mail.passwordFile", "metrics.password": "metrics.passwordFile",
		"ldap.base": "ldap.baseDN", "ldap.url": "ldap.servers", "ldap.password": "ldap.passwordFile", "ldap.bindpassword": "ldap.passwordFile",
	}
}

// suggestKey returns a hint to append to the error for an unknown configuration key: the key or
// section that was probably meant, or how to list all keys.
func suggestKey(key string, known map[string]field) string {
	names := map[string]bool{ldapKey: true}
	for name := range known {
		section, _, _ := strings.Cut(name, ".")
		names[name], names[section] = true, true
	}
	delete(names, key)
	if target := commonKeyAliases()[strings.ToLower(key)]; names[target] {
		return "; did you mean " + target + "?"
	}
	if advice := textfile.DidYouMean(key, names); advice != "" {
		return advice
	}
	return listAllKeysHint
}

// suggestVariable returns a hint to append to the error for an unknown environment variable: the
// variable that was probably meant, or how to list all keys.
func suggestVariable(name string, known map[string]field) string {
	for alias, target := range commonKeyAliases() {
		variable := field{key: target}.envVar()
		if _, ok := known[variable]; ok && strings.ReplaceAll(field{key: alias}.envVar(), "_", "") == strings.ReplaceAll(name, "_", "") {
			return "; did you mean " + variable + "?"
		}
	}
	if advice := textfile.DidYouMean(name, known); advice != "" {
		return advice
	}
	return listAllKeysHint
}

const listAllKeysHint = `; "sojourn config sample" lists all keys`
