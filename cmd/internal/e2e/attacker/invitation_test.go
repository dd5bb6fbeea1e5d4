package attacker

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/users/passkey/passkeytest"
)

// This file runs random actions against a second account, which has no password. The attacker holds every
// invitation that was ever issued for it, and every login that one has started.

const invitationRule rule = "invitation"

const actionsPerInvitee = 24

// invitee is the expected state of the invited account.
type invitee struct {
	*sequence

	name string
	// supportSession is the session of a user with the support role.
	supportSession string
	// app is the account's authenticator app, or nil. Only the owner holds it.
	app *device

	hasCredential, isAdmin bool
	// tokens lists all invitations. pending is the invitation that has not been revoked, or empty.
	tokens    []string
	pending   string
	bySupport bool
	waiting   []*invitedLogin
}

// invitedLogin is a login that an invitation has started.
type invitedLogin struct {
	token              string
	step               *step
	byOwner, passedApp bool
	// stored is true once the login has stored a credential.
	stored bool
}

// invitationEvents must each happen at least once.
var invitationEvents = []string{
	"invitee chose a password", "invitee chose a passkey", "invitee passed the second factor", "attacker was asked for the invitee's second factor",
	"attacker opened a dead invitation", "attacker continued a dead invitation", "support invited a user", "support was refused an invitation",
	"operator was refused an invitation",
}

// runInvitations runs the actions. LDAP users cannot be invited.
func (s *sequence) runInvitations() {
	if s.realm.users != embedded {
		_, err := s.server.operator.InviteUser(s.t.Context(), s.realm.name, s.victim, wire.InvitationRequest{})
		if !client.IsStatus(err, http.StatusConflict) {
			s.check(invitationRule, "inviting an LDAP user returned %v", err)
		}
		return
	}
	v := s.createInvitee()
	actions := []func(){
		v.inviteAsOperator, v.inviteAsOperator, v.inviteAsSupport, v.inviteAsSupport, v.revokeInvitation, v.toggleRole, v.removePasskey,
		v.openInvitation, v.openInvitation, v.openInvitation, v.openInvitation, v.continueLogin, v.continueLogin, v.continueLogin,
	}
	for range actionsPerInvitee {
		pick(s, actions)()
	}
}

func (s *sequence) createInvitee() *invitee {
	s.setPolicy(nil)
	v := &invitee{sequence: s, name: s.generateName("invitee")}
	values := attributes{"mail": {s.generateEmailAddress()}}
	if s.chance(30) {
		app, stored := s.createApp()
		v.app, values[deviceKinds[0].attribute] = app, []string{stored}
	}
	s.note("invitee %v", values)
	s.realm.store.addUser(s.t, v.name, "", values)
	support, password := s.generateName("support"), s.generateName("Password")
	s.realm.store.addUser(s.t, support, password, attributes{"sojournRole": {"support"}})
	_, v.supportSession = v.authenticate("", http.Header{"X-Openam-Username": {support}, "X-Openam-Password": {password}}, nil)
	return v
}

// authenticate sends a request of a login, and returns the next step or the session, if any.
func (v *invitee) authenticate(query string, header http.Header, body any) (next *step, session string) {
	header.Set("X-Forwarded-For", v.generateIPAddress())
	got := v.server.send(v.t, http.MethodPost, v.server.base+"/json"+v.realm.urlPath()+"/authenticate?"+query, header, body)
	var reply struct {
		step

		TokenID string
	}
	must(v.t, json.Unmarshal(got.body, &reply))
	if len(reply.Callbacks) == 0 {
		v.note("    -> %s %s", got.Status, got.Header.Get(wire.ReasonHeader))
		return nil, reply.TokenID
	}
	reply.prompt = reply.classify()
	return &reply.step, ""
}

func (v *invitee) isValid(token string) bool {
	return token != "" && token == v.pending && (!v.bySupport || !v.isAdmin)
}

func (v *invitee) inviteAsOperator() {
	v.note("operator invites")
	invitation, err := v.server.operator.InviteUser(v.t.Context(), v.realm.name, v.name, wire.InvitationRequest{ReturnLink: true})
	if (err != nil) != v.hasCredential {
		v.check(invitationRule, "inviting an account that has a credential: %v, returned %v", v.hasCredential, err)
	}
	if err != nil {
		v.coverage.count("operator was refused an invitation")
		return
	}
	v.recordInvitation(invitation.Link, false)
}

func (v *invitee) inviteAsSupport() {
	v.note("support invites")
	target := v.server.base + "/json" + v.realm.urlPath() + "/users/" + v.name + "?_action=invite"
	got := v.server.send(v.t, http.MethodPost, target, http.Header{sessionCookie: {v.supportSession}}, object{"returnLink": true})
	if allowed := !v.hasCredential && !v.isAdmin; (got.StatusCode == http.StatusOK) != allowed {
		v.check(invitationRule, "support may invite: %v, and got %s", allowed, got.body)
	}
	if got.StatusCode != http.StatusOK {
		v.coverage.count("support was refused an invitation")
		return
	}
	var invitation wire.Invitation
	must(v.t, json.Unmarshal(got.body, &invitation))
	v.coverage.count("support invited a user")
	v.recordInvitation(invitation.Link, true)
}

func (v *invitee) recordInvitation(link string, bySupport bool) {
	parsed, err := url.Parse(link)
	must(v.t, err)
	v.pending, v.bySupport = parsed.Query().Get("suspendedId"), bySupport
	v.tokens = append(v.tokens, v.pending)
}

func (v *invitee) update(u wire.User) {
	u.Name = v.name
	_, err := v.server.operator.UpdateUser(v.t.Context(), v.realm.name, u)
	must(v.t, err)
}

// revokeInvitation does one of the things that must revoke an invitation.
func (v *invitee) revokeInvitation() {
	ctx, way := v.t.Context(), v.rand.IntN(5)
	if way == 2 && v.realm.clientSideSessions { // see wasDisabled
		return
	}
	v.note("operator revokes in way %d", way)
	switch way {
	case 0:
		if err := v.server.operator.RevokeInvitation(ctx, v.realm.name, v.name); v.pending != "" {
			must(v.t, err)
		}
	case 1:
		for _, address := range []string{v.generateEmailAddress(), readAccount(v.t, v.realm.store, v.name).email} {
			v.update(wire.User{Attributes: attributes{"mail": {address}}})
		}
	case 2:
		v.update(wire.User{Status: "Inactive"})
		v.update(wire.User{Status: "Active"})
	case 3:
		must(v.t, v.server.operator.LogoutByUser(ctx, v.realm.name, v.name))
	default:
		v.update(wire.User{Password: wire.Password(v.generateName("Password"))})
		v.hasCredential = true
	}
	v.pending = ""
}

func (v *invitee) toggleRole() {
	v.isAdmin = !v.isAdmin
	v.note("operator makes the invitee an administrator: %v", v.isAdmin)
	v.update(wire.User{Admin: &v.isAdmin})
	if !v.isAdmin { // a demotion revokes everything
		v.pending = ""
	}
}

// removePasskey removes the passkey that an invitation has added, which must not revive the invitation.
func (v *invitee) removePasskey() {
	stored := readAccount(v.t, v.realm.store, v.name)
	for _, d := range stored.devices {
		if d.kind.method == passkey {
			v.note("operator removes the passkey")
			must(v.t, v.server.operator.RemoveDevice(v.t.Context(), v.realm.name, v.name, wire.DeviceKind(d.kind.path), d.UUID))
			v.hasCredential = stored.passwordHash != ""
		}
	}
}

func (v *invitee) openInvitation() {
	l := &invitedLogin{token: pickRecent(v.sequence, v.tokens), byOwner: v.chance(60)}
	if l.token == "" {
		return
	}
	v.note("invitation %d is opened; by the owner: %v", slices.Index(v.tokens, l.token), l.byOwner)
	l.step, _ = v.authenticate("suspendedId="+l.token, http.Header{}, nil)
	switch valid := v.isValid(l.token); {
	case valid && l.step == nil:
		v.check(livenessRule, "a pending invitation was refused")
	case !valid && l.step != nil:
		v.check(invitationRule, "a dead invitation started a login")
	case !valid:
		v.coverage.count("attacker opened a dead invitation")
	default:
		v.waiting = append(v.waiting, l)
	}
}

// continueLogin answers the steps of a waiting login to its end, and checks what each one changes.
func (v *invitee) continueLogin() {
	l := pick(v.sequence, v.waiting)
	if l == nil {
		return
	}
	v.waiting = slices.DeleteFunc(v.waiting, func(other *invitedLogin) bool { return other == l })
	wasValid, session := v.isValid(l.token), ""
	if !wasValid {
		v.coverage.count("attacker continued a dead invitation")
	}
	for n := 0; l.step != nil && n < maxSteps; n++ {
		prompt, before := l.step.prompt, readAccount(v.t, v.realm.store, v.name)
		v.note("  a login of invitation %d is asked for %s", slices.Index(v.tokens, l.token), prompt)
		if !v.answerInvitedStep(l) {
			v.coverage.count("attacker was asked for the invitee's second factor")
			return
		}
		l.step, session = v.authenticate("", http.Header{}, l.step)
		if changes := listChanges(before, readAccount(v.t, v.realm.store, v.name)); len(changes) > 0 {
			if !v.isValid(l.token) || v.app != nil && !l.passedApp {
				v.check(invitationRule, "an invitation %s; valid: %v, second factor passed: %v", changes[0], v.isValid(l.token), l.passedApp)
			}
			l.stored, v.hasCredential, v.pending = true, true, ""
			v.coverage.count("invitee chose " + strings.Replace(string(prompt), "new ", "", 1))
		}
	}
	switch {
	case session != "" && !l.stored:
		v.check(invitationRule, "an invitation gave a session without storing a credential")
	case session == "" && wasValid:
		v.check(livenessRule, "a pending invitation did not log the user in")
	}
}

// answerInvitedStep fills in a step. It returns false if the client lacks the second factor.
func (v *invitee) answerInvitedStep(l *invitedLogin) bool {
	switch st := l.step; st.prompt {
	case promptTOTP:
		if !l.byOwner {
			return false
		}
		rewindApps(v.t, v.realm.store, v.name)
		st.fill(nameCallback, v.app.computeCode())
		l.passedApp = true
		v.coverage.count("invitee passed the second factor")
	case promptChoice:
		st.fill(confirmCallback, v.rand.IntN(2))
	case promptNewPassword:
		st.fill(newPasswordCallback, v.generateName("Password"))
	case promptNewPasskey:
		key := passkeytest.New(byte(v.serial))
		key.Origin, key.Domain, key.ID = v.server.origin, "127.0.0.1", []byte(v.generateName("credential"))
		st.fill(hiddenCallback, key.Register(st.parsePasskeyData()))
	case promptShowCodes:
	default:
		v.t.Fatalf("an invitation login asks for %q, which the client cannot answer: %+v", st.prompt, st.Callbacks)
	}
	return true
}
