package ui

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strings"
	"time"
)

// Notice reports the result of an action on the page that follows it.
type Notice struct {
	// Text confirms what was done.
	Text string `json:"t,omitempty"`
	// Warnings describe consequences that the viewer may not expect.
	Warnings []string `json:"w,omitempty"`
	// Command is the command line that is equivalent to the action. It must not contain a secret.
	Command string `json:"c,omitempty"`
}

// A notice is passed to the next page in a cookie, so that any cluster member can show it and a link
// cannot forge it. A journey of any realm can set cookies, so it starts with a MAC for the viewer's session.
const (
	noticeCookie   = "sojourn-console-notice"
	noticeLifetime = time.Minute
	maxNoticeBytes = 2800 // fits into a cookie of 4,096 bytes after encoding
)

// Redirect responds to a successful POST request with a redirect to target, which shows notice
// once.
func (r *Request) Redirect(target string, notice Notice) error {
	if notice.Text != "" || len(notice.Warnings) > 0 {
		encoded, err := encodeNotice(notice)
		if err != nil {
			return err
		}
		r.setCookie(noticeCookie, r.noticeMAC(encoded)+encoded, noticeLifetime)
	}
	r.Raw.Writer.Header().Set("Location", target)
	r.Raw.Writer.WriteHeader(http.StatusSeeOther)
	return nil
}

// encodeNotice returns notice as JSON that fits into a cookie. If it is too long, the command is
// dropped first, and then the last warnings.
func encodeNotice(notice Notice) (string, error) {
	for {
		encoded, err := json.Marshal(notice)
		switch {
		case err != nil || len(encoded) <= maxNoticeBytes:
			return string(encoded), err
		case notice.Command != "":
			notice.Command = ""
		case len(notice.Warnings) > 0:
			notice.Warnings = notice.Warnings[:len(notice.Warnings)-1]
		default:
			notice.Text = "Done."
		}
	}
}

// takeNotice returns the notice that the previous request has left, if any, and deletes its cookie.
func (r *Request) takeNotice() (notice Notice) {
	cookie := r.readCookie(noticeCookie)
	if len(cookie) < sha256.Size || r.isRefresh() {
		return Notice{}
	}
	r.setCookie(noticeCookie, "", -time.Second)
	mac, encoded := cookie[:sha256.Size], cookie[sha256.Size:]
	if !hmac.Equal([]byte(mac), []byte(r.noticeMAC(encoded))) || json.Unmarshal([]byte(encoded), &notice) != nil {
		return Notice{}
	}
	return notice
}

// noticeMAC uses the session's ID as its key, which only those can learn who administer the viewer's realm.
func (r *Request) noticeMAC(encoded string) string {
	mac := hmac.New(sha256.New, r.Viewer.ID[:])
	mac.Write([]byte(encoded))
	return string(mac.Sum(nil))
}

// setCookie sets a cookie that is sent only to the console. A negative lifetime deletes it.
func (r *Request) setCookie(name, value string, lifetime time.Duration) {
	http.SetCookie(r.Raw.Writer, &http.Cookie{ //nolint:gosec // Secure is set if the site uses HTTPS
		Name: name, Value: base64.RawURLEncoding.EncodeToString([]byte(value)), Path: r.Raw.Base + Path, MaxAge: int(lifetime.Seconds()),
		HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: r.Raw.HTTP.TLS != nil || strings.HasPrefix(r.Raw.PublicOrigin(), "https:"),
	})
}

// readCookie returns the value that setCookie has stored under name, or "".
func (r *Request) readCookie(name string) string {
	cookie, err := r.Raw.HTTP.Cookie(name)
	if err != nil {
		return ""
	}
	value, err := base64.RawURLEncoding.DecodeString(cookie.Value)
	if err != nil {
		return ""
	}
	return string(value)
}
