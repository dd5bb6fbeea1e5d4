package page

import "net/http"

// localeCookie is the name of the cookie that stores the user's chosen language until the browser
// closes.
const localeCookie = "locale"

// localeFromCookie returns the language that the user chose earlier, or "" if there is none.
func localeFromCookie(r *http.Request) string {
	cookie, err := r.Cookie(localeCookie)
	if err != nil {
		return ""
	}
	return cookie.Value
}

// setLocaleCookie stores the page's language in a cookie if the request has a locale parameter, so
// that later pages use the same language.
func (v *view) setLocaleCookie() {
	if v.r.Query.Get("locale") == "" || localeFromCookie(v.r.HTTP) == v.Locale.Tag {
		return
	}
	c := http.Cookie{Name: localeCookie, Value: v.Locale.Tag, Path: v.Base + "/", HttpOnly: true, SameSite: http.SameSiteLaxMode} //nolint:gosec // the cookie holds no secret
	c.Secure = v.r.Settings != nil && v.r.Settings.Deployment.Cookies.Secure
	v.cookies = append(v.cookies, c.String())
}

// preferredLanguages returns the request's Accept-Language value, preceded by the language from the
// locale cookie if there is one.
func preferredLanguages(r *http.Request) string {
	header := r.Header.Get("Accept-Language")
	if locale := localeFromCookie(r); locale != "" {
		return locale + "," + header
	}
	return header
}
