package attacker

import (
	"maps"
	"slices"

	"sojourn/http/wire"
)

// defenderActions lists the actions of the owner and the operator.
var defenderActions = []action{
	{"owner logs in", 6, func(s *sequence) bool { return s.signIn() != nil }},
	{"owner enrolls a device", 12, (*sequence).enrollDevice},
	{"owner changes the password", 5, func(s *sequence) bool { return s.manageAccount("UpdatePassword", changedPassword) }},
	{"owner resets the password", 4, (*sequence).resetPassword},
	{"owner changes the email address", 5, func(s *sequence) bool { return s.manageAccount("UpdateMail", changedEmail) }},
	{"owner links an identity provider", 3, func(s *sequence) bool { return s.manageAccount("AddProvider", linkedProvider) }},
	{"owner uses an OAuth client", 6, (*sequence).useApplication},
	{"owner calls the REST API", 12, (*sequence).manageAccountByREST},
	{"operator sets the password", 6, (*sequence).setPassword},
	{"operator sets the email address", 6, (*sequence).setEmailAddress},
	{"operator sets the email address in the LDAP directory", 6, (*sequence).setEmailAddressInDirectory},
	{"operator renames the account", 6, (*sequence).renameAccount},
	{"operator removes a device", 8, (*sequence).removeDevice},
	{"operator unlinks the identity provider", 8, (*sequence).unlinkProvider},
	{"operator disables the account", 7, (*sequence).disableAccount},
	{"operator ends all sessions", 6, (*sequence).endSessions},
	{"operator requires MFA for the realm", 4, func(s *sequence) bool { return s.setPolicy(object{"mode": "always"}) }},
	{"operator requires MFA for a group", 4, func(s *sequence) bool { return s.setPolicy(object{"groups": []string{s.group}}) }},
	{"operator requires MFA for a role", 8, func(s *sequence) bool { return s.group != staffGroup && s.setPolicy(object{"role": "reader"}) }},
	{"operator removes the MFA policy", 8, func(s *sequence) bool { return s.mfaPolicy && s.setPolicy(nil) }},
	{"operator makes devices unreadable", 10, (*sequence).hideDevices},
	{"operator restores access", 40, (*sequence).restoreAccess},
}

// updateUser changes the victim with the operator's REST API.
func (s *sequence) updateUser(u wire.User) {
	u.Name = s.victim
	_, err := s.server.operator.UpdateUser(s.t.Context(), s.realm.name, u)
	must(s.t, err)
	s.reloadAccount()
}

func (s *sequence) reloadAccount() { s.stored = readAccount(s.t, s.realm.store, s.victim) }

func (s *sequence) revokeAll() bool {
	s.revoke(nil, true)
	s.checkRevokedSessions()
	return true
}

func (s *sequence) setPassword() bool {
	s.password = s.generateName("Password")
	s.updateUser(wire.User{Password: wire.Password(s.password)})
	if s.guesses.atLeast[knownPassword] = 0; !s.disabled {
		s.guesses.reset(knownPassword)
	}
	return s.revokeAll()
}

func (s *sequence) setEmailAddress() bool {
	s.updateUser(wire.User{Attributes: attributes{"mail": {s.generateEmailAddress()}}})
	s.revoke(nil, false)
	return true
}

// renameAccount gives the victim a new name. The owner's devices still know the old one.
func (s *sequence) renameAccount() bool {
	if s.realm.users != embedded {
		return false
	}
	renamed, err := s.server.operator.RenameUser(s.t.Context(), s.realm.name, s.victim, s.generateName("victim"))
	must(s.t, err)
	s.victim = renamed.Name
	s.reloadAccount()
	return s.revokeAll()
}

func (s *sequence) setEmailAddressInDirectory() bool {
	if s.realm.users == embedded {
		return false
	}
	s.realm.store.writeAttribute(s.t, s.victim, "mail", []string{s.generateEmailAddress()})
	s.reloadAccount()
	s.revokeMailbox()
	return true
}

func (s *sequence) removeDevice() bool {
	d := pick(s, s.stored.devices)
	if !d.readable {
		return false
	}
	must(s.t, s.server.operator.RemoveDevice(s.t.Context(), s.realm.name, s.victim, wire.DeviceKind(d.kind.path), d.UUID))
	s.reloadAccount()
	return true
}

func (s *sequence) unlinkProvider() bool {
	if len(s.stored.links) == 0 || s.password == "" { // the owner needs a way to log in
		return false
	}
	s.updateUser(wire.User{Attributes: attributes{"aliasList": {}}})
	return true
}

func (s *sequence) disableAccount() bool {
	if !s.realm.clientSideSessions {
		s.disable()
	}
	return !s.realm.clientSideSessions
}

// disable disables the account, and often enables it again at once.
func (s *sequence) disable() {
	s.updateUser(wire.User{Status: "Inactive"})
	s.disabled, s.wasDisabled = true, true
	if s.revokeAll(); s.chance(50) {
		s.unlock()
	}
}

// unlock does what "users enable" does: it enables the account and clears all lockouts.
func (s *sequence) unlock() {
	s.note("  operator enables the account")
	s.updateUser(wire.User{Status: "Active"})
	s.disabled = false
	for m := range guessPrompts {
		s.guesses.reset(m)
	}
}

func (s *sequence) endSessions() bool {
	must(s.t, s.server.operator.LogoutByUser(s.t.Context(), s.realm.name, s.victim))
	return s.revokeAll()
}

// setPolicy replaces the realm's MFA policy with one that applies to the victim, or removes it if nil.
func (s *sequence) setPolicy(policy object) bool {
	all := object{"mode": "builtIn", "groups": nil, "role": nil}
	maps.Copy(all, policy)
	must(s.t, s.server.operator.ChangeSettings(s.t.Context(), s.realm.name, "sojourn", encodeJSON(object{"mfa": all})))
	s.mfaPolicy = policy != nil
	return true
}

// hideDevices makes all of the account's devices unreadable, or those of one kind.
func (s *sequence) hideDevices() bool {
	chosen, all := pick(s, s.stored.devices), s.chance(60)
	if chosen.UUID == "" {
		return false
	}
	for _, kind := range deviceKinds {
		if kind == chosen.kind || all && s.secondFactors()&kind.method != 0 {
			s.realm.store.setReadable(s.t, s.victim, kind.attribute, false)
		}
	}
	s.reloadAccount()
	return true
}

// restoreAccess enables the account and makes its devices readable.
func (s *sequence) restoreAccess() bool {
	if !s.disabled && !s.hasUnreadableDevice() {
		return false
	}
	for _, kind := range deviceKinds {
		if slices.ContainsFunc(s.stored.devices, func(d storedDevice) bool { return d.kind == kind && !d.readable }) {
			s.realm.store.setReadable(s.t, s.victim, kind.attribute, true)
		}
	}
	s.unlock()
	return true
}
