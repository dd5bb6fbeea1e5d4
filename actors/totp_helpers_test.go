package actors

import (
	"crypto/hmac"
	"crypto/sha1" //nolint:gosec // authenticator apps use HMAC-SHA-1
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"hash"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// totpCode returns the code that an authenticator app shows at the given time after scanning an otpauth:// URI. For
// HOTP, it returns the code for the URI's counter.
func totpCode(address string, at time.Time) string {
	scanned, err := url.Parse(address)
	if err != nil {
		panic(err)
	}
	about := scanned.Query()
	secret, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(about.Get("secret"))
	if err != nil {
		panic(err)
	}
	number := func(name string) int64 {
		n, _ := strconv.ParseInt(about.Get(name), 10, 64)
		return n
	}
	counter := number("counter")
	if scanned.Host == "totp" {
		counter = at.Unix() / number("period")
	}
	sum := map[string]func() hash.Hash{"": sha1.New, "SHA256": sha256.New, "SHA512": sha512.New}[about.Get("algorithm")]
	mac := hmac.New(sum, secret)
	fmt.Fprintf(mac, "%s%s", strings.Repeat("\x00", 4), binary.BigEndian.AppendUint32(nil, uint32(counter))) //nolint:gosec // the counter fits in 32 bits until at least 2106
	all := mac.Sum(nil)
	shown := fmt.Sprintf("%08d", binary.BigEndian.Uint32(all[all[len(all)-1]&0xf:])&0x7fffffff%100_000_000)
	return shown[len(shown)-int(number("digits")):]
}
