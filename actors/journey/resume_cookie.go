package journey

import (
	"crypto/sha256"
	"encoding/hex"
)

// ResumeCookiePrefix starts the names of the cookies that bind a suspended login to the
// browser in which it was suspended.
const ResumeCookiePrefix = "sojourn-resume-"

// CookieName returns the name of the cookie that binds this suspended login to its browser.
func (id SuspendedID) CookieName() string {
	sum := sha256.Sum256([]byte(id))
	return ResumeCookiePrefix + hex.EncodeToString(sum[:4])
}
