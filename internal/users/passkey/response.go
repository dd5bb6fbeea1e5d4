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

// Response is the result of a WebAuthn ceremony as a browser submits it in AM's format. Exactly one
// case applies: WebAuthn is Unsupported, the browser reported a ClientError, or ClientData and
// Parts are set.
type Response struct {
	Unsupported bool
	// ClientError is the name and message of the exception that the browser threw.
	ClientError string
	// ClientData is the WebAuthn clientDataJSON. The browser sends its response as one string of
	// fields separated by "::", of which this is the first. The next field, Parts, holds the rest.
	ClientData string
	Parts      []string
}

// RawData returns the client data and the other fields joined by "::", as the browser submitted
// them.
func (r Response) RawData() string { return r.ClientData + "::" + strings.Join(r.Parts, "::") }

// Origin returns the origin named in the client data. The value has not been verified.
func (r Response) Origin() string {
	var data struct {
		Origin string `json:"origin"`
	}
	_ = json.Unmarshal([]byte(r.ClientData), &data) // malformed client data yields an empty origin
	return data.Origin
}

// maxResponseBytes limits the size of a response. An attestation with certificates has several
// thousand bytes, each written as a decimal number.
const maxResponseBytes = 64 << 10

// errorPrefix starts a response that reports a browser exception.
const errorPrefix = "ERROR::"

var errMalformedResponse = errors.New("malformed WebAuthn response")

// ParseResponse parses the string that a client submits in a callback after a WebAuthn registration
// or login: the authenticator's response, a browser error, or "unsupported". Newer clients wrap
// that string in a JSON object.
func ParseResponse(s string) (Response, error) {
	if len(s) > maxResponseBytes {
		return Response{}, errMalformedResponse
	}
	var wrapped struct{ LegacyData, Error string }
	if json.Unmarshal([]byte(s), &wrapped) == nil {
		if wrapped.Error != "" {
			return Response{ClientError: strings.TrimPrefix(wrapped.Error, errorPrefix)}, nil
		}
		s = wrapped.LegacyData
	}
	if s == "unsupported" {
		return Response{Unsupported: true}, nil
	}
	if clientError, ok := strings.CutPrefix(s, errorPrefix); ok {
		return Response{ClientError: clientError}, nil
	}
	// The response consists of the client data JSON and further fields, separated by "::". The
	// origin inside the JSON can contain "::" too, so find the end of the JSON by parsing it.
	decoder := json.NewDecoder(strings.NewReader(s))
	var clientData map[string]any
	if err := decoder.Decode(&clientData); err != nil {
		return Response{}, errMalformedResponse
	}
	end := decoder.InputOffset()
	parts, ok := strings.CutPrefix(s[end:], "::")
	if !ok {
		return Response{}, errMalformedResponse
	}
	return Response{ClientData: s[:end], Parts: strings.Split(parts, "::")}, nil
}

// parseByteList decodes bytes written as comma-separated signed or unsigned numbers, such as
// "1,-2".
func parseByteList(s string) ([]byte, error) {
	out := make([]byte, 0, len(s)/3+1)
	for field := range strings.SplitSeq(s, ",") {
		n, err := strconv.Atoi(strings.TrimSpace(field))
		if err != nil || n < -128 || n > 255 {
			return nil, errMalformedResponse
		}
		out = append(out, byte(n)) //nolint:gosec // negative values wrap to their two's complement byte
	}
	return out, nil
}

// FormatByteList encodes bytes as comma-separated signed numbers, such as "1, -2".
func FormatByteList(raw []byte) string {
	var b strings.Builder
	for i, v := range raw {
		if i > 0 {
			b.WriteString(", ")
		}
		b.WriteString(strconv.Itoa(int(int8(v)))) //nolint:gosec // the byte is deliberately reinterpreted as signed
	}
	return b.String()
}

// maxUserHandleBytes is the WebAuthn limit on the size of a user handle.
const maxUserHandleBytes = 64

// UserHandle returns the WebAuthn user handle for a username, which is its base64url encoding. A
// name of more than 48 bytes does not fit and is hashed, so it cannot be recovered from the handle.
func UserHandle(username string) string {
	handle := base64.RawURLEncoding.EncodeToString([]byte(username))
	if len(handle) > maxUserHandleBytes {
		sum := sha256.Sum256([]byte(username))
		return base64.RawURLEncoding.EncodeToString(sum[:])
	}
	return handle
}

// UsernameFromHandle decodes the username from a WebAuthn user handle. It returns "" if the handle
// does not encode one.
func UsernameFromHandle(handle string) string {
	handle = strings.NewReplacer("+", "-", "/", "_", "=", "").Replace(handle)
	name, err := base64.RawURLEncoding.DecodeString(handle)
	if err != nil || !utf8.Valid(name) || UserHandle(string(name)) != handle {
		return ""
	}
	return string(name)
}
