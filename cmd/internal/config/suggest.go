package config

import (
	"strings"

	"sojourn/cmd/internal/textfile"
)

// usualNames maps keys that other products use, in lower case, to ours.
func usualNames() map[string]string {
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

// suggestKey returns the advice for an unknown key: the key or section that was meant, or
// where to find all keys.
func suggestKey(key string, known map[string]field) string {
	names := map[string]bool{ldapKey: true}
	for name := range known {
		section, _, _ := strings.Cut(name, ".")
		names[name], names[section] = true, true
	}
	delete(names, key)
	if meant := usualNames()[strings.ToLower(key)]; names[meant] {
		return "; did you mean " + meant + "?"
	}
	if advice := textfile.Nearest(key, names); advice != "" {
		return advice
	}
	return listsAllKeys
}

// suggestVariable is suggestKey for an environment variable.
func suggestVariable(name string, known map[string]field) string {
	for usual, meant := range usualNames() {
		variable := field{key: meant}.env()
		if _, ok := known[variable]; ok && strings.ReplaceAll(field{key: usual}.env(), "_", "") == strings.ReplaceAll(name, "_", "") {
			return "; did you mean " + variable + "?"
		}
	}
	if advice := textfile.Nearest(name, known); advice != "" {
		return advice
	}
	return listsAllKeys
}

const listsAllKeys = `; "sojourn config sample" lists all keys`
