package operate

import (
	"net/http"
	"net/url"
	"slices"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// done is what the page of a person says after a button was pressed.
var done = map[string]string{ //nolint:gochecknoglobals // a table
	"unlock":     "The account was unlocked.",
	"sessions":   "All sessions were revoked.",
	"device":     "The device was removed, and all sessions were revoked.",
	"deviceOnly": "The device was removed. The user is still signed in.",
}

const maxForm = 16 << 10

// password is a new one, which is shown once.
type password struct {
	Text string
	URL  string // of the page of whose it is
}

// help does what a button says, and returns the status of its answer; zero for what did not work,
// which the page of the person then says.
func (v *view) help(in realm.Name, one person) int {
	v.r.HTTP.Body = http.MaxBytesReader(v.r.Writer, v.r.HTTP.Body, maxForm)
	if err := v.r.HTTP.ParseForm(); err != nil {
		v.Alert = "The form data is invalid. Reload the page and try again."
		return 0
	}
	fields := v.r.HTTP.PostForm
	user := within(in, "users/"+url.PathEscape(one.Name))
	var out *api.InternalResponse
	do := fields.Get("do")
	switch do {
	case "unlock":
		out = v.ask(http.MethodPut, user, nil, map[string]string{"inetUserStatus": "Active"})
	case "sessions":
		out = v.endSessions(in, one)
	case "device":
		kind := wire.DeviceKind(fields.Get("kind"))
		if !slices.Contains(wire.DeviceKinds(), kind) {
			v.Alert = "The device was not found. Reload the page."
			return 0
		}
		out = v.ask(http.MethodDelete, user+"/"+kind.Path()+"/"+url.PathEscape(fields.Get("id")), nil, nil)
		if fields.Get("keepSessions") == "true" {
			do = "deviceOnly"
		} else if out.Status == http.StatusOK { // a lost device may still be signed in
			if out = v.endSessions(in, one); out.Status != http.StatusOK {
				v.Alert = "The device was removed, but the sessions could not be revoked. " + why(out)
				return 0
			}
		}
	case "password":
		var text string
		if text, out = v.newPassword(in, one); out.Status == http.StatusOK {
			v.Main, v.Title, v.Password = "password", "Temporary password for "+one.Name, &password{text, one.URL()}
			return http.StatusOK
		}
	default:
		v.Alert = "Unknown action. Reload the page and try again."
		return 0
	}
	if out.Status != http.StatusOK {
		v.Alert = why(out)
		return 0
	}
	return v.redirect(one.URL() + "&done=" + do)
}

// newPassword gives a user one that has to be changed at the next login, and ends all that was begun
// with the old one.
func (v *view) newPassword(in realm.Name, one person) (string, *api.InternalResponse) {
	settings, err := v.r.RealmSettings(in)
	if err != nil {
		return "", &api.InternalResponse{Status: http.StatusServiceUnavailable}
	}
	text, err := readable(v.chance, settings.Passwords.MinLength)
	if err != nil {
		return "", &api.InternalResponse{Status: http.StatusInternalServerError}
	}
	out := v.ask(http.MethodPut, within(in, "users/"+url.PathEscape(one.Name)), nil, map[string]string{"userpassword": text, "pwdReset": "TRUE"})
	if out.Status == http.StatusOK {
		out = v.endSessions(in, one) // also where the realm would leave them
	}
	return text, out
}

func (v *view) endSessions(in realm.Name, one person) *api.InternalResponse {
	return v.ask(http.MethodPost, within(in, "sessions"), url.Values{"_action": {"logoutByUser"}}, map[string]string{"username": one.Name})
}
