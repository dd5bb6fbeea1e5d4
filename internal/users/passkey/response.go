package passkey

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Posted is what a browser has posted of a passkey, in AM's form. It is one of three things:
// Unsupported, a Fault, or Parts of data.
type Posted struct {
	Unsupported bool
	// Fault is the name and the text of the browser's exception.
	Fault string
	// ClientData is what the browser has signed over; Parts are the texts behind it.
	ClientData string
	Parts      []string
}

// Text is the data as it was posted.
func (o Posted) Text() string { return o.ClientData + "::" + strings.Join(o.Parts, "::") }

// Origin is the page or the application that the browser says it was at; nothing proves it.
func (o Posted) Origin() string {
	var data struct {
		Origin string `json:"origin"`
	}
	_ = json.Unmarshal([]byte(o.ClientData), &data) // then nobody knows
	return data.Origin
}

// maxPosted bounds what is read, in bytes: an attestation with certificates has some
// thousand bytes, each of which is written as a number.
const maxPosted = 64 << 10

// faultMark begins an exception.
const faultMark = "ERROR::"

var errPosted = errors.New("malformed WebAuthn response")

// ReadPosted reads an outcome, which newer clients wrap in JSON.
func ReadPosted(text string) (Posted, error) {
	if len(text) > maxPosted {
		return Posted{}, errPosted
	}
	var wrapped struct{ LegacyData, Error string }
	if json.Unmarshal([]byte(text), &wrapped) == nil {
		if wrapped.Error != "" {
			return Posted{Fault: strings.TrimPrefix(wrapped.Error, faultMark)}, nil
		}
		text = wrapped.LegacyData
	}
	if text == "unsupported" {
		return Posted{Unsupported: true}, nil
	}
	if fault, ok := strings.CutPrefix(text, faultMark); ok {
		return Posted{Fault: fault}, nil
	}
	// An origin may have "::" itself, so what was signed ends where its JSON does.
	decoder := json.NewDecoder(strings.NewReader(text))
	var signed map[string]any
	if err := decoder.Decode(&signed); err != nil {
		return Posted{}, errPosted
	}
	end := decoder.InputOffset()
	parts, ok := strings.CutPrefix(text[end:], "::")
	if !ok {
		return Posted{}, errPosted
	}
	return Posted{ClientData: text[:end], Parts: strings.Split(parts, "::")}, nil
}

// numbers reads bytes that are written as numbers with a sign, "1,-2".
func numbers(text string) ([]byte, error) {
	out := make([]byte, 0, len(text)/3+1)
	for one := range strings.SplitSeq(text, ",") {
		n, err := strconv.Atoi(strings.TrimSpace(one))
		if err != nil || n < -128 || n > 255 {
			return nil, errPosted
		}
		out = append(out, byte(n)) //nolint:gosec // the same eight bits
	}
	return out, nil
}

// Numbers writes bytes as numbers reads them.
func Numbers(raw []byte) string {
	var b strings.Builder
	for i, one := range raw {
		if i > 0 {
			b.WriteString(", ")
		}
		b.WriteString(strconv.Itoa(int(int8(one)))) //nolint:gosec // the same eight bits
	}
	return b.String()
}

// maxHandle is how many bytes an authenticator keeps of a user's handle.
const maxHandle = 64

// Handle is the name under which an authenticator keeps a user. A name of more than 48
// bytes does not fit: its handle tells nobody.
func Handle(user string) string {
	handle := base64.RawURLEncoding.EncodeToString([]byte(user))
	if len(handle) > maxHandle {
		sum := sha256.Sum256([]byte(user))
		return base64.RawURLEncoding.EncodeToString(sum[:])
	}
	return handle
}

// UserOf is the user whose handle it is, empty for none.
func UserOf(handle string) string {
	handle = strings.NewReplacer("+", "-", "/", "_", "=", "").Replace(handle)
	name, err := base64.RawURLEncoding.DecodeString(handle)
	if err != nil || !utf8.Valid(name) || Handle(string(name)) != handle {
		return ""
	}
	return string(name)
}
