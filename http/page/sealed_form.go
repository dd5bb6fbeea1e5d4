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

// fieldResubmit is the hidden field that holds form data to resubmit after an outage. The data is
// encrypted, because it may contain a password that must not be readable in the page.
const fieldResubmit = "again"

// fieldStep is the hidden field that holds the encrypted login step, so that the server can show
// the form again without calling the journey.
const fieldStep = "step"

// sealedFormTTL is how long encrypted form data stays valid. It matches the timeout of most logins.
const sealedFormTTL = 5 * time.Minute

// maxFormBytes limits the body of a form submission, which may include the state of a login that is
// stored on the client.
const maxFormBytes = 256 << 10

var errInvalidSealedForm = errors.New("the encrypted form data is invalid or has expired")

// readForm parses the submitted form. If the form carries the encrypted data of an earlier
// submission, it returns the fields of that submission instead.
func (p *Pages) readForm(v *view) (url.Values, error) {
	req := v.r.HTTP
	raw, err := io.ReadAll(http.MaxBytesReader(v.r.Writer, req.Body, maxFormBytes))
	if err != nil {
		return nil, err
	}
	fields, err := url.ParseQuery(string(raw))
	if err != nil {
		return nil, err
	}
	if sealed := fields.Get(fieldResubmit); sealed != "" {
		if raw, err = p.openFormData(sealed, v.r.Now); err != nil {
			return nil, err
		}
		if fields, err = url.ParseQuery(string(raw)); err != nil {
			return nil, err
		}
	}
	v.rawForm = raw
	return fields, nil
}

// sealFormData encrypts data together with an expiry time, and returns it in base64url for use in a
// hidden field.
func (p *Pages) sealFormData(data []byte, now time.Time) string {
	plaintext := binary.BigEndian.AppendUint64(nil, uint64(now.Add(sealedFormTTL).Unix()))                    //nolint:gosec // openFormData reverses the conversion
	return base64.RawURLEncoding.EncodeToString(p.FormCipher.Seal(nil, nil, append(plaintext, data...), nil)) //nolint:gosec // the cipher generates its own random nonce
}

// openFormData decrypts the output of sealFormData. It returns errInvalidSealedForm if the value is
// invalid or has expired.
func (p *Pages) openFormData(sealed string, now time.Time) ([]byte, error) {
	raw, err := base64.RawURLEncoding.DecodeString(sealed)
	if err != nil {
		return nil, errInvalidSealedForm
	}
	plaintext, err := p.FormCipher.Open(nil, nil, raw, nil)
	if err != nil || len(plaintext) < 8 || now.Unix() > int64(binary.BigEndian.Uint64(plaintext)) { //nolint:gosec // reverses the conversion in sealFormData
		return nil, errInvalidSealedForm
	}
	return plaintext[8:], nil
}
