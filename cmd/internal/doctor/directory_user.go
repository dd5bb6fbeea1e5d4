package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap"
)

// DescribeDirectory explains which kind of server an LDAP directory is, which names its users can
// enter, and how Sojourn treats their groups and passwords.
func DescribeDirectory(c config.LDAP, about ldap.Description) []Finding {
	server, names := newFinding("server", "generic LDAP server"), []string{c.UserAttribute}
	if about.ActiveDirectory {
		server = newFinding("server", "Active Directory, domain %s (%s)", about.DNSName, about.NetBIOSName)
		names = append(names, "userPrincipalName")
		if about.DNSName == "" {
			server = newFinding("server", `Active Directory, but bindDN cannot read the domain's names, so DOMAIN\user does not work`).
				withRemedy(Warning, "grant bindDN read access to CN=Partitions in the configuration partition")
		} else {
			names = append(names, "NAME@"+about.DNSName, about.NetBIOSName+`\NAME`)
		}
	}
	login := newFinding("login", "users can enter, in this order: %s", strings.Join(append(names, c.LoginAttributes...), ", "))
	if about.ActiveDirectory && strings.EqualFold(c.UserAttribute, "uid") {
		login = login.withRemedy(Warning, "uid is usually empty in Active Directory, so set type to active-directory")
	}
	nesting, naming := "only direct groups", "distinguished names"
	if about.NestedGroups {
		nesting = "direct and nested groups"
	}
	if c.GroupNames == ldap.GroupNamesShort {
		naming = "short names"
	}
	passwords := newFinding("passwords", "users can change their passwords")
	if about.PasswordRefusal != "" {
		passwords = newFinding("passwords", "users cannot change their passwords, even expired ones").withRemedy(Warning, about.PasswordRefusal)
	}
	return []Finding{server, login, newFinding("groups", "%s, with %s", nesting, naming), passwords}
}

// DescribeDirectoryUser explains how Sojourn reads the LDAP user with the given name, or why it finds
// none.
func DescribeDirectoryUser(now time.Time, c config.LDAP, name string, about ldap.Description) []Finding {
	user := about.User
	switch {
	case about.Ambiguous:
		return []Finding{newFinding("user", `several entries match "%s", so nobody can log in with it`, name).
			withRemedy(Failure, "make the value unique, or narrow baseDN or filter")}
	case len(about.Excluded) > 0:
		return []Finding{newFinding("user", `"%s" is not a user of the realm, although these entries have the name: %s`, name, strings.Join(about.Excluded, "; ")).
			withRemedy(Failure, fmt.Sprintf("check that the entry is a user account below %s, matches %s and has the name in %s", c.BaseDN, c.Filter, c.UserAttribute))}
	case user.Name == "":
		return []Finding{newFinding("user", `no entry matches "%s"`, name).withRemedy(Failure, "check the spelling, baseDN, and that bindDN can read the entry")}
	}
	groups := user.Groups()
	findings := []Finding{
		newFinding("user", `"%s" is the user %s, with the entry %s`, name, user.Name, about.DN),
		newFinding("id", "%s", cmp.Or(user.AccountID(), "none")),
		describeAccountState(now, user),
		describePasswordState(user.Directory),
		newFinding("member of", "groups: %d, of which the entry lists %d", len(groups), about.DirectGroups),
	}
	for _, group := range groups {
		findings = append(findings, newFinding("member of", "%s", group))
	}
	profile := user.Profile()
	for _, attribute := range slices.Sorted(maps.Keys(profile)) {
		switch values := profile[attribute]; {
		case identity.IsGroupAttribute(attribute):
		case ldap.HoldsSecrets(attribute):
			findings = append(findings, newFinding("attribute", "%s: hidden values: %d", attribute, len(values)))
		default:
			findings = append(findings, newFinding("attribute", "%s: %s", attribute, strings.Join(values, ", ")))
		}
	}
	return findings
}

func describeAccountState(now time.Time, user identity.Identity) Finding {
	const check = "account"
	switch {
	case user.Directory.AccountExpired:
		return newFinding(check, "expired").withRemedy(Warning, "change the account's expiry date in Active Directory")
	case user.Status == identity.Inactive:
		return newFinding(check, "disabled").withRemedy(Warning, `enable it in the LDAP directory, or with "sojourn users enable"`)
	case user.Locked(now):
		return newFinding(check, "locked after wrong passwords").withRemedy(Warning, `unlock it in the LDAP directory, or with "sojourn users enable"`)
	}
	return newFinding(check, "active")
}

func describePasswordState(state identity.DirectoryState) Finding {
	const check = "password"
	switch {
	case state.PasswordExpired && state.PasswordReadOnly:
		return newFinding(check, "must be changed, which Sojourn cannot do").withRemedy(Warning, `see the line "passwords"`)
	case state.PasswordExpired:
		return newFinding(check, "must be changed at the next login")
	case state.PasswordChanged.IsZero():
		return newFinding(check, "the LDAP directory does not report when it was changed")
	}
	return newFinding(check, "last changed %s", state.PasswordChanged.Format(time.RFC3339))
}
