package attacker

import (
	"cmp"
	"testing"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/internal/users/ldap"
	"sojourn/internal/users/ldap/sambatest"
)

// domainRealm has its users in Active Directory, whose schema has no place for devices and links.
var domainRealm = realmConfig{name: "/g", release: currentRelease, users: activeDirectory, journeyStore: "CTS"}

const domainUsersDN = "OU=People," + sambatest.BaseDN

// domainActions are the actions of the domain's administrator, which bypass the server.
var domainActions = []action{
	{"administrator resets the password in the domain", 12, func(s *sequence) bool { return s.resetPasswordInDomain(false) }},
	{"administrator resets the password in the domain, to be changed at next logon", 8, func(s *sequence) bool { return s.resetPasswordInDomain(true) }},
	{"the account expires in the domain", 10, (*sequence).expireInDomain},
}

// TestActiveDirectoryAttacker runs the sequences against users in Samba's domain controller.
func TestActiveDirectoryAttacker(t *testing.T) {
	domain := sambatest.Start(t)
	domain.Set(sambatest.BaseDN, "minPwdAge", "0")
	domain.Add(domainUsersDN, sambatest.Attributes{"objectClass": {"organizationalUnit"}})
	for _, group := range []string{staffGroup, readerGroup, adminGroup} {
		domain.AddGroup(group)
	}
	s, covered := startServerWith(t, nil, domain), &coverage{counts: map[string]int{}}
	r := s.createRealm(t, domainRealm)
	for n := range cmp.Or(*rounds, 1) * deviceMixes {
		if seed := n * len(realms); *onlySeed < 0 || seed == *onlySeed {
			runSequence(t, s, r, seed, covered)
		}
	}
	for _, a := range domainActions {
		if *onlySeed < 0 && covered.counts[a.name] == 0 {
			t.Errorf("expected event never occurred: %s", a.name)
		}
	}
}

func configureDomain(d *sambatest.Domain) config.LDAP {
	return config.LDAP{
		Realm: domainRealm.name, Type: ldap.TypeActiveDirectory, Servers: []string{d.URL}, CAFile: d.CAFile, BindDN: sambatest.Writer, PasswordFile: d.PasswordFile,
		BaseDN: domainUsersDN, UserAttribute: "sAMAccountName", LoginAttributes: []string{"mail"}, Filter: "(objectClass=person)", NestedGroups: "auto", GroupNames: ldap.GroupNamesShort,
		Writable: []string{"userPassword", "mail", "userAccountControl"}, Connections: 2, Timeout: time.Minute,
	}
}

// domainStore is the part of a userStore that is in Active Directory.
type domainStore struct {
	userStore // nil: recordStore handles devices

	domain *sambatest.Domain
	names  []string
}

func domainUserDN(name string) string { return "CN=" + name + "," + domainUsersDN }

func (s *domainStore) addUser(_ *testing.T, name, password string, values attributes) {
	s.domain.Add(domainUserDN(name), sambatest.Attributes{
		"objectClass": {"user"}, "sAMAccountName": {name}, "mail": values["mail"], "userAccountControl": {"512"}, "unicodePwd": {sambatest.EncodePassword(password)},
	})
	for _, group := range values["isMemberOf"] {
		s.domain.AddMember(sambatest.DN(group), domainUserDN(name))
	}
	s.names = append(s.names, name)
}

// readUser returns the time of the last password change instead of the hash, which nobody can read.
func (s *domainStore) readUser(_ *testing.T, name string) attributes {
	return attributes{"userPassword": s.domain.Get(domainUserDN(name), "pwdLastSet")}
}

func (s *domainStore) writeAttribute(_ *testing.T, name, attribute string, values []string) {
	s.domain.Set(domainUserDN(name), attribute, values...)
}

func (s *domainStore) deleteUsers(*testing.T) {
	for _, name := range s.names {
		s.domain.Delete(domainUserDN(name))
	}
	s.names = nil
}

// resetPasswordInDomain replaces the password, and has the attacker retry everything.
func (s *sequence) resetPasswordInDomain(mustChange bool) bool {
	s.password = s.generateName("Password")
	s.server.domain.Set(domainUserDN(s.victim), "unicodePwd", sambatest.EncodePassword(s.password))
	s.guesses.reset(knownPassword)
	s.revoke(nil, true)
	if mustChange {
		s.server.domain.Set(domainUserDN(s.victim), "pwdLastSet", "0")
	}
	s.reloadAccount()
	if s.attackAfterDomainChange(); mustChange {
		s.server.domain.Set(domainUserDN(s.victim), "unicodePwd", sambatest.EncodePassword(s.password))
		s.reloadAccount()
	}
	return s.endSessions() // otherwise the server would end them in the background, at a time that the seed does not control
}

// attackAfterDomainChange has the attacker retry everything, and use a session that the server has
// not ended yet.
func (s *sequence) attackAfterDomainChange() {
	s.awaitsSessionCheck = true
	defer func() { s.awaitsSessionCheck = false }()
	s.retryEverything()
	for _, session := range takeLast(s.attacker.sessions, 1) {
		for _, journey := range []string{"StepUp", "RememberMe", pick(s, accountJourneys)} {
			l := s.createLogin(s.attacker, journey, session)
			s.start(l, request{}, nil)
			s.pursue(l, 20)
		}
	}
}

// expireInDomain lets the account expire, has the attacker retry everything, and extends the account.
func (s *sequence) expireInDomain() bool {
	disabled := s.disabled
	s.server.domain.Set(domainUserDN(s.victim), "accountExpires", "1")
	s.disabled = true
	s.attackAfterDomainChange()
	s.server.domain.Set(domainUserDN(s.victim), "accountExpires", "0")
	s.disabled = disabled
	return s.endSessions()
}
