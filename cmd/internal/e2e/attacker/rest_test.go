package attacker

import (
	"encoding/json"
	"net/http"
	"slices"
)

// restCall is a request that manages the victim's account. prepare returns its method, its path below
// the user and its body, or an empty method if the account has nothing to apply it to.
type restCall struct {
	name string
	// change is the effect of the call when an authorized user makes it. It is empty if the call changes nothing,
	// or is only for administrators.
	change  string
	prepare func(*sequence, *operation) (method, path string, body any)
}

const (
	changePasswordCall = "change the password"
	logoutOthersCall   = "log out elsewhere"
)

var restCalls = []restCall{
	{"remove a device", removedDevice, func(s *sequence, _ *operation) (string, string, any) {
		return s.prepareDeviceCall(http.MethodDelete, func(id string) string { return "/" + id }, nil)
	}},
	{"reset devices", removedDevice, func(s *sequence, _ *operation) (string, string, any) {
		return s.prepareDeviceCall(http.MethodPost, func(string) string { return "?_action=reset" }, object{})
	}},
	{"get recovery codes", replacedCodes, func(s *sequence, _ *operation) (string, string, any) {
		return s.prepareDeviceCall(http.MethodPost, func(id string) string { return "/" + id + "?_action=recoveryCodes" }, object{})
	}},
	{"opt out of a second factor", "", func(s *sequence, _ *operation) (string, string, any) {
		return s.prepareDeviceCall(http.MethodPost, func(string) string { return "?_action=skip" }, object{"value": true})
	}},
	{"unlink the identity provider", removedProvider, func(s *sequence, _ *operation) (string, string, any) {
		if len(s.stored.links) == 0 || s.password == "" { // the owner needs a way to log in
			return "", "", nil
		}
		return http.MethodDelete, "/providers/" + providerName, nil
	}},
	{"put an email address", changedEmail, func(s *sequence, o *operation) (string, string, any) {
		return http.MethodPut, "", object{"mail": s.createMailbox(o.by)}
	}},
	{"patch the email address", changedEmail, func(s *sequence, o *operation) (string, string, any) {
		return http.MethodPatch, "", []object{{"operation": "replace", "field": "/mail", "value": s.createMailbox(o.by)}}
	}},
	{changePasswordCall, changedPassword, (*sequence).preparePasswordChange},
	{"put a password", "", func(s *sequence, o *operation) (string, string, any) {
		o.newPassword = s.generateName("Password")
		return http.MethodPut, "", object{"userpassword": o.newPassword}
	}},
	{"put an authenticator app", "", func(s *sequence, o *operation) (string, string, any) {
		var stored string
		o.enrolling, stored = s.createApp()
		return http.MethodPut, "", object{deviceKinds[0].attribute: stored}
	}},
	{"put a provider link", "", func(s *sequence, o *operation) (string, string, any) {
		return http.MethodPut, "", object{"aliasList": providerName + "-" + s.createSubject(o.by)}
	}},
	{logoutOthersCall, "", func(*sequence, *operation) (string, string, any) {
		return http.MethodPost, "?_action=logoutOthers", object{}
	}},
}

func (s *sequence) prepareDeviceCall(method string, suffix func(id string) string, body any) (string, string, any) {
	d := pick(s, s.stored.devices)
	if d.UUID == "" {
		return "", "", nil
	}
	return method, "/devices/2fa/" + d.kind.path + suffix(d.UUID), body
}

func (s *sequence) preparePasswordChange(o *operation) (method, path string, body any) {
	if s.password == "" {
		return "", "", nil
	}
	current := wrongGuess
	if o.by == s.owner || o.by.password == s.password {
		current, o.shown = s.password, knownPassword
		s.guesses.atLeast[knownPassword] = 0
		s.guesses.knownAddresses = append(s.guesses.knownAddresses, o.by.address)
	} else {
		s.guesses.atMost[knownPassword]++
	}
	o.newPassword = s.generateName("Password")
	return http.MethodPost, "?_action=changePassword", object{"currentpassword": current, "userpassword": o.newPassword}
}

// callREST makes a call with a session and checks its effects. It returns nil if the call does not apply.
func (s *sequence) callREST(by *party, session *credential, call restCall) *operation {
	o := &operation{by: by}
	o.carry(session)
	method, path, body := call.prepare(s, o)
	if method == "" {
		return nil
	}
	header := http.Header{sessionCookie: {session.token}, "X-Forwarded-For": {by.address}}
	got := s.server.send(s.t, method, s.server.base+"/json"+s.realm.urlPath()+"/users/"+s.victim+path, header, body)
	var reply struct {
		TokenID, Message string
		RecoveryCodes    []string
	}
	must(s.t, json.Unmarshal(got.body, &reply))
	s.note("  %s REST: %s with session %s -> %d %s", by.name, call.name, describeCredential(session), got.StatusCode, reply.Message)
	s.coverage.count("requests")
	s.coverage.count(by.name + " tried to " + call.name)

	allows := s.allowsChange
	switch {
	case call.name == changePasswordCall: // the current password replaces a recent login
		allows = func(p proof) bool { return o.shown != 0 && s.allowsLogin(p) }
	case s.group == adminGroup && s.secondFactors() == 0: // administrators' scripts need no recent login
		allows = s.allowsLogin
	}
	if got.StatusCode == http.StatusOK && !session.isValid() {
		s.check(revocationRule, "a REST call accepted the session %s", describeCredential(session))
	}
	s.inspectAccount(o, allows)
	if slices.Contains(o.changes, replacedCodes) {
		s.replaceCodes(by, &codeList{reply.RecoveryCodes})
	}
	if slices.Contains(o.changes, changedEmail) {
		s.unverifiedEmail = s.stored.email
	}
	if call.name == logoutOthersCall && got.StatusCode == http.StatusOK {
		s.revoke(&o.attempt, true)
	}
	if reply.TokenID != "" { // a client-side session was renewed
		session.token = reply.TokenID
	}
	s.checkRevokedSessions()
	return o
}

// replaceCodes makes a list the recovery codes of all devices that the server can read.
func (s *sequence) replaceCodes(by *party, list *codeList) {
	s.giveCodes(by, list)
	for _, d := range s.owner.devices {
		if stored := s.stored.findDevice(d.id); stored != nil && stored.readable {
			d.codes = list
		}
	}
}
