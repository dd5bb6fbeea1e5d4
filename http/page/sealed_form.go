package page

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"io"
	"net/http"
	"net/url"
	"time"
)

// fieldAgain has the answers that are sent again. There may be a password among them, so
// they are sealed: whoever reads the page later finds none.
const fieldAgain = "again"

// fieldStep has the step of a form that the server may have to show again by itself.
const fieldStep = "step"

// sealTime is how long sealed answers are good: as long as most journeys wait for them.
const sealTime = 5 * time.Minute

// maxForm bounds a form's body, in bytes. A journey that its client carries is a part of
// it.
const maxForm = 256 << 10

var errSealed = errors.New("the encrypted form data is invalid or has expired")

// fields reads a form. Those that were sealed are taken in its place.
func (p *Pages) fields(v *view) (url.Values, error) {
	in := v.r.HTTP
	raw, err := io.ReadAll(http.MaxBytesReader(v.r.Writer, in.Body, maxForm))
	if err != nil {
		return nil, err
	}
	fields, err := url.ParseQuery(string(raw))
	if err != nil {
		return nil, err
	}
	if again := fields.Get(fieldAgain); again != "" {
		if raw, err = p.opened(again, v.r.Now); err != nil {
			return nil, err
		}
		if fields, err = url.ParseQuery(string(raw)); err != nil {
			return nil, err
		}
	}
	v.sent = raw
	return fields, nil
}

func (p *Pages) sealed(form []byte, now time.Time) string {
	plain := binary.BigEndian.AppendUint64(nil, uint64(now.Add(sealTime).Unix()))                   //nolint:gosec // read back the same way
	return base64.RawURLEncoding.EncodeToString(p.Seal.Seal(nil, nil, append(plain, form...), nil)) //nolint:gosec // it draws its nonce itself
}

func (p *Pages) opened(text string, now time.Time) ([]byte, error) {
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return nil, errSealed
	}
	plain, err := p.Seal.Open(nil, nil, raw, nil)
	if err != nil || len(plain) < 8 || now.Unix() > int64(binary.BigEndian.Uint64(plain)) { //nolint:gosec // as above
		return nil, errSealed
	}
	return plain[8:], nil
}
