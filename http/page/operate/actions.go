package operate

import (
	"net/http"
	"net/url"
	"slices"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// actionConfirmations maps each help desk action to the message that the user's page shows after it
// succeeds.
var actionConfirmations = map[string]string{ //nolint:gochecknoglobals // a constant table
	"unlock":     "The account was unlocked.",
	"sessions":   "All sessions were revoked.",
	"device":     "The device was removed, and all sessions were revoked.",
	"deviceOnly": "The device was removed. The user is still signed in.",
}

const maxFormBytes = 16 << 10

// temporaryPassword is a newly generated password, which is displayed only once.
type temporaryPassword struct {
	Text string
	URL  string // link back to the user's page
}

// runAction performs the help desk action in the submitted form: unlock the account, revoke
// sessions, remove a device or reset the password. It returns the response's HTTP status, or 0
// after a failure that it has described in v.Alert.
func (v *view) runAction(realmName realm.Name, user userDetails) int {
	v.r.HTTP.Body = http.MaxBytesReader(v.r.Writer, v.r.HTTP.Body, maxFormBytes)
	if err := v.r.HTTP.ParseForm(); err != nil {
		v.Alert = "The form data is invalid. Reload the page and try again."
		return 0
	}
	fields := v.r.HTTP.PostForm
	userPath := realmPath(realmName, "users/"+url.PathEscape(user.Name))
	var resp *api.InternalResponse
	action := fields.Get("do")
	switch action {
	case "unlock":
		resp = v.callAPI(http.MethodPut, userPath, nil, map[string]string{"inetUserStatus": "Active"})
	case "sessions":
		resp = v.revokeSessions(realmName, user)
	case "device":
		kind := wire.DeviceKind(fields.Get("kind"))
		if !slices.Contains(wire.DeviceKinds(), kind) {
			v.Alert = "The device was not found. Reload the page."
			return 0
		}
		resp = v.callAPI(http.MethodDelete, userPath+"/"+kind.Path()+"/"+url.PathEscape(fields.Get("id")), nil, nil)
		if fields.Get("keepSessions") == "true" {
			action = "deviceOnly"
		} else if resp.Status == http.StatusOK { // also revoke the sessions, because a lost device may still be signed in
			if resp = v.revokeSessions(realmName, user); resp.Status != http.StatusOK {
				v.Alert = "The device was removed, but the sessions could not be revoked. " + errorMessage(resp)
				return 0
			}
		}
	case "password":
		var password string
		if password, resp = v.resetPassword(realmName, user); resp.Status == http.StatusOK {
			v.Template, v.Title, v.Password = "password", "Temporary password for "+user.Name, &temporaryPassword{password, user.URL()}
			return http.StatusOK
		}
	default:
		v.Alert = "Unknown action. Reload the page and try again."
		return 0
	}
	if resp.Status != http.StatusOK {
		v.Alert = errorMessage(resp)
		return 0
	}
	return v.redirect(user.URL() + "&done=" + action)
}

// resetPassword sets a random password that the user must change at the next login, and revokes the
// user's sessions. It returns the password and the last API response.
func (v *view) resetPassword(realmName realm.Name, user userDetails) (string, *api.InternalResponse) {
	settings, err := v.r.RealmSettings(realmName)
	if err != nil {
		return "", &api.InternalResponse{Status: http.StatusServiceUnavailable}
	}
	password, err := generatePronounceablePassword(v.random, settings.Passwords.MinLength)
	if err != nil {
		return "", &api.InternalResponse{Status: http.StatusInternalServerError}
	}
	resp := v.callAPI(http.MethodPut, realmPath(realmName, "users/"+url.PathEscape(user.Name)), nil, map[string]string{"userpassword": password, "pwdReset": "TRUE"})
	if resp.Status == http.StatusOK {
		resp = v.revokeSessions(realmName, user) // revoke even if the realm keeps sessions after a password change
	}
	return password, resp
}

func (v *view) revokeSessions(realmName realm.Name, user userDetails) *api.InternalResponse {
	return v.callAPI(http.MethodPost, realmPath(realmName, "sessions"), url.Values{"_action": {"logoutByUser"}}, map[string]string{"username": user.Name})
}
