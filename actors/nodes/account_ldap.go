package nodes

import (
	"errors"
	"strings"
	"time"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/internal/users/identity"
)

// ldapDecisionType returns the LDAP Decision node type, which works like Identity Store Decision
// but verifies the password against an LDAP directory configured in the node. The login continues
// as the realm user whose name the LDAP entry specifies.
func ldapDecisionType() node.Type {
	return node.Type{
		Name:  node.LDAPDecisionType,
		Title: "LDAP Decision",
		Help:  describeLdapDecision(),
		Refusals: node.Refusals{
			storeFalse:   {Reason: node.WrongPassword, Text: "the LDAP directory rejected the username or password"},
			storeLocked:  {Reason: node.AccountLocked, Text: "the account is locked in the LDAP directory"},
			storeExpired: {Reason: node.PasswordExpired, Text: "the password has expired in the LDAP directory"},
		},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername, node.KeyPassword)
			c.Outcomes(storeTrue, storeFalse, storeLocked, storeCancelled, storeExpired)
			c.On(storeTrue, fact.EnteredUser, fact.Proves(fact.Password), fact.Identifies)
			primary := c.StringList("primaryServers", "Primary LDAP Server", node.Required)
			secondary := c.StringList("secondaryServers", "Secondary LDAP Server")
			directory := identity.Directory{
				BaseDN:          strings.Join(c.StringList("accountSearchBaseDn", "DN to Start User Search", node.Required), ","),
				BindDN:          c.String("adminDn", "Bind User DN"),
				BindPassword:    identity.Secret(c.String("adminPassword", "Bind User Password", node.Secret("primaryServers", "secondaryServers", "ldapConnectionMode"))),
				NameAttribute:   c.String("userProfileAttribute", "Attribute Used to Retrieve User Profile", node.Default("uid"), node.Required),
				LoginAttributes: strings.Join(c.StringList("searchFilterAttributes", "Attributes Used to Search for a User to be Authenticated", node.Default([]string{"uid"}), node.Required), " "),
				Filter:          parenthesizeFilter(c.String("userSearchFilter", "User Search Filter")),
				Scope: map[string]identity.Scope{"OBJECT": identity.Base, "ONE_LEVEL": identity.OneLevel}[c.String("searchScope", "Search Scope",
					node.Default("SUBTREE"), node.OneOf("OBJECT", "ONE_LEVEL", "SUBTREE"))],
			}
			mode := c.String("ldapConnectionMode", "LDAP Connection Mode", node.Default("LDAP"), node.OneOf("LDAP", "LDAPS", "START_TLS"))
			directory.StartTLS = mode == "START_TLS"
			directory.Servers = ldapServerURLs(append(primary, secondary...), mode == "LDAPS")
			mtlsEnabled := c.Bool("mtlsEnabled", "mTLS Enabled")
			c.String("mtlsSecretLabel", "mTLS Secret Label Identifier")
			c.Bool("returnUserDn", "Return User DN to DataStore", node.Default(true))
			c.StringList("userCreationAttrs", "User Creation Attributes")
			n := identityStoreDecision{minLength: c.Int("minimumPasswordLength", "Minimum Password Length", node.Default(8))}
			c.Bool("beheraEnabled", "LDAP Behera Password Policy Support", node.Default(true))
			c.Bool("trustAllServerCertificates", "Trust All Server Certificates")
			c.Int("heartbeatInterval", "LDAP Connection Heartbeat Interval", node.Default(10))
			c.String("heartbeatTimeUnit", "LDAP Connection Heartbeat Time Unit", node.Default("SECONDS"))
			directory.Timeout = time.Duration(min(max(c.Int("ldapOperationsTimeout", "LDAP Operations Timeout"), 0), 60)) * time.Second
			n.mixedCase = c.Bool("mixedCaseForPasswordChangeMessages", "Use mixed case for password change messages")
			c.String("affinityLevel", "LDAP Affinity Level", node.Default("NONE"))
			n.passwordVerifier = ldapPasswordVerifier{directory}
			if mtlsEnabled {
				return nil, errors.New("mtlsEnabled: LDAP client certificates are not supported: set it to false, and use adminDn and adminPassword")
			}
			return n, nil
		},
	}
}

func describeLdapDecision() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Verifies the collected username and password against an LDAP directory that is configured in the node. " +
			"If the password must be changed, the node prompts for a new one. " +
			"The LDAP user also needs a profile in the realm, whose username is the value of the LDAP attribute that `userProfileAttribute` names. " +
			"Wrong passwords count toward the lockout of that profile. " +
			"Add the node's LDAP servers to the allowlist `scripts.hosts` in the server's configuration file.",
		Attributes: map[string]string{
			"primaryServers":      "The LDAP servers to try first, each as `host:port`.",
			"secondaryServers":    "The LDAP servers to try if no primary server is reachable, each as `host:port`.",
			"accountSearchBaseDn": "The base DN of the user search. Several entries are joined with commas into one DN.",
			"adminDn":             "The DN of the service account that searches for users.",
			"adminPassword": "The password of the service account. " +
				"Exports from frodo omit it, so set it after an import, preferably as a placeholder such as `&{esv.ldap.password}`.",
			"userProfileAttribute":   "The LDAP attribute whose value is the user's name in the realm.",
			"searchFilterAttributes": "The LDAP attributes that the entered username is matched against.",
			"userSearchFilter":       "An additional LDAP filter that users must match, such as `(objectClass=person)`.",
			"searchScope":            "The search depth: only the base entry (`OBJECT`), its direct children (`ONE_LEVEL`), or all entries below it (`SUBTREE`).",
			"ldapConnectionMode": "How the connection is secured. " +
				"Unencrypted `LDAP` works only for servers that `scripts.hosts` lists without a wildcard.",
			"mtlsEnabled":                        "Must be false. Client certificates are not supported for LDAP.",
			"mtlsSecretLabel":                    node.NoEffect,
			"returnUserDn":                       node.NoEffect,
			"userCreationAttrs":                  node.NoEffect,
			"minimumPasswordLength":              minimumChangedPasswordHelp,
			"beheraEnabled":                      node.NoEffect,
			"trustAllServerCertificates":         node.NoEffect + " Server certificates are always verified.",
			"heartbeatInterval":                  node.NoEffect,
			"heartbeatTimeUnit":                  node.NoEffect,
			"ldapOperationsTimeout":              "The timeout of one LDAP operation, in seconds, capped at 30. 0 means 10 seconds.",
			"mixedCaseForPasswordChangeMessages": mixedCaseHelp,
			"affinityLevel":                      node.NoEffect,
		},
		Outcomes: describePasswordOutcomes(),
		Example: []string{
			`primaryServers: ["ldap.example.com:636"]`,
			"ldapConnectionMode: LDAPS",
			`accountSearchBaseDn: ["ou=people,dc=example,dc=com"]`,
			"adminDn: cn=sojourn,dc=example,dc=com",
			`adminPassword: "&{esv.ldap.password}"`,
		},
	}
}

// ldapServerURLs converts PingAM's LDAP server entries to space-separated ldap:// or ldaps:// URLs.
// An entry has the form "host:port", with an optional "amServer|" prefix that is ignored.
func ldapServerURLs(servers []string, useLDAPS bool) string {
	urls := make([]string, len(servers))
	for i, server := range servers {
		_, server, hasPrefix := strings.Cut(server, "|")
		if !hasPrefix {
			server = servers[i]
		}
		server = strings.TrimSpace(server)
		if strings.Count(server, ":") > 1 && !strings.HasPrefix(server, "[") { // an IPv6 address needs brackets in a URL
			server = "[" + server + "]"
		}
		urls[i] = "ldap://" + server
		if useLDAPS {
			urls[i] = "ldaps://" + server
		}
	}
	return strings.Join(urls, " ")
}

// parenthesizeFilter adds the outer parentheses to an LDAP search filter if they are missing.
func parenthesizeFilter(filter string) string {
	if filter = strings.TrimSpace(filter); filter == "" || strings.HasPrefix(filter, "(") {
		return filter
	}
	return "(" + filter + ")"
}

// ldapPasswordVerifier verifies passwords against the LDAP directory that is configured in an LDAP
// Decision node.
type ldapPasswordVerifier struct{ directory identity.Directory }

// verifyPassword checks the password with an LDAP bind, and changes it if newPassword is not empty.
// On success, it replaces the username in shared state with the name from the LDAP entry.
func (v ldapPasswordVerifier) verifyPassword(c *node.Context, username, password, newPassword string) (passwordResult, error) {
	result := node.Do(c, node.LDAPBind{Directory: v.directory, User: username, Password: identity.Secret(password), NewPassword: identity.Secret(newPassword)})
	if result.ErrorMessage != "" {
		return passwordResult{}, errors.New("cannot query the LDAP directory: " + result.ErrorMessage)
	}
	if result.Verdict == identity.Match {
		c.State.PutShared(node.KeyUsername, result.Name)
	}
	return passwordResult{result.Verdict, result.NewPasswordRejected, result.Name, result.UniversalID, result.Violation, result.PasswordReadOnly}, nil
}
