package wire

import (
	"bytes"
	"encoding/hex"
	"errors"
	"strconv"
	"time"

	"sojourn/actors/realm"
)

// The sessionId claim is the journey ID in hex, followed by the suffix that PingAM's syntax
// requires: extensions in PingAM's c66 encoding, between asterisks. The extensions are SI "01", SK
// "", type and S1 "01", where type is "IN_MEMORY_AUTH" or "CTS_AUTH".
//
// With type "JWT_AUTH" there is no SK extension, the login's state (AuthID.Sealed) follows the
// suffix, and the part before the first asterisk is empty. In that case only the otk claim
// identifies the login.
const (
	inMemorySuffix = "*AAJTSQACMDEAAlNLAAAABHR5cGUADklOX01FTU9SWV9BVVRIAAJTMQACMDE.*"
	ctsSuffix      = "*AAJTSQACMDEAAlNLAAAABHR5cGUACENUU19BVVRIAAJTMQACMDE.*"
	jwtSuffix      = "*AAJTSQACMDEABHR5cGUACEpXVF9BVVRIAAJTMQACMDE.*"
)

// sessionIDSuffix returns the part of the sessionId claim that follows the journey ID and
// identifies where the login's state is stored.
func sessionIDSuffix(store realm.JourneyStore) string {
	switch store {
	case realm.CTS:
		return ctsSuffix
	case realm.JWT:
		return jwtSuffix
	case realm.InMemory:
	}
	return inMemorySuffix
}

// appendClaims appends the JWT claims of the authId to b as a JSON object, in PingAM's key order.
func (a AuthID) appendClaims(b []byte) []byte {
	b = append(b, '{')
	allowlisted := a.Allowlist != [16]byte{}
	if allowlisted {
		b = append(b, `"whitelist-state":"`...)
		b = appendUUID(b, a.Allowlist)
		b = append(b, `",`...)
	}
	if a.IndexValue != "" {
		b = append(b, `"authIndexValue":`...)
		b = AppendString(b, a.IndexValue)
		b = append(b, ',')
	}
	b = append(b, `"otk":"`...)
	otk := a.otk()
	b = otkEncoding.AppendEncode(b, otk[:])
	b = append(b, '"')
	if allowlisted {
		b = append(b, `,"whitelist-lock-expiry":"0"`...)
	}
	if a.IndexType != "" {
		b = append(b, `,"authIndexType":`...)
		b = AppendString(b, a.IndexType)
	}
	b = append(b, `,"realm":`...)
	b = AppendString(b, a.Realm)
	b = append(b, `,"sessionId":"`...)
	if a.Store != realm.JWT || a.Sealed == "" {
		b = hex.AppendEncode(b, a.Journey[:])
	}
	b = append(b, sessionIDSuffix(a.Store)...)
	if a.Store == realm.JWT {
		b = appendEscaped(b, string(a.Sealed))
	}
	b = append(b, `","step":`...)
	b = strconv.AppendUint(b, uint64(a.Step), 10)
	if a.Index > 0 {
		b = append(b, `,"index":`...)
		b = strconv.AppendUint(b, a.Index, 10)
	}
	if len(a.Trace) > 0 {
		b = append(b, `,"trace":"`...)
		b = b64.AppendEncode(b, a.Trace)
		b = append(b, '"')
	}
	b = append(b, `,"exp":`...)
	b = strconv.AppendInt(b, ceilUnixSeconds(a.Expires), 10)
	b = append(b, `,"iat":`...)
	b = strconv.AppendInt(b, a.Issued.Unix(), 10)
	return append(b, '}')
}

// otk returns the value of PingAM's one-time key claim, which differs for each login and step. It
// need not be random, because the signature protects the authId.
func (a AuthID) otk() [16]byte { return xorStep(a.Journey, a.Step) }

// xorStep XORs the step number into the last four bytes of id. Applied to a login's ID, it yields
// the authId's one-time key (otk) claim for that step. Applied to that claim, it recovers the
// login's ID.
func xorStep(id [16]byte, step uint32) [16]byte {
	for i := range 4 {
		id[12+i] ^= byte(step >> (8 * i)) //nolint:gosec // truncation to one byte is intended
	}
	return id
}

// appendUUID appends id to b in the lowercase 8-4-4-4-12 UUID format that PingAM uses.
func appendUUID(b []byte, id [16]byte) []byte {
	b = hex.AppendEncode(b, id[:4])
	for _, part := range [...][]byte{id[4:6], id[6:8], id[8:10], id[10:]} {
		b = hex.AppendEncode(append(b, '-'), part)
	}
	return b
}

// ceilUnixSeconds returns t as Unix time, rounded up to a whole second.
func ceilUnixSeconds(t time.Time) int64 {
	seconds := t.Unix()
	if t.Nanosecond() > 0 {
		seconds++
	}
	return seconds
}

var errInvalidClaims = errors.New("its claims are not those of an authId")

// decodeClaims parses the JSON claims of an authId. It ignores unknown claims and returns an error
// if a required claim is missing.
func decodeClaims(claims []byte) (AuthID, error) {
	c := claimsDecoder{scanner: scanner{data: claims}}
	err := c.readObject(func(name []byte) error { return c.readClaim(string(name)) })
	if err == nil {
		err = c.expectEOF()
	}
	sealed := c.Sealed != ""
	if err == nil && (!c.hasSessionID || !c.hasExp || !c.hasIat || sealed && !c.hasOTK) {
		err = errInvalidClaims
	}
	if sealed {
		c.Journey = xorStep(c.otk, c.Step)
	}
	return c.AuthID, err
}

// claimsDecoder holds the state of parsing an authId's claims: the values so far, which required
// claims were present, and the otk claim.
type claimsDecoder struct {
	scanner
	AuthID

	hasSessionID, hasExp, hasIat, hasOTK bool

	otk [16]byte
}

// readClaim reads the value of the named JWT claim into the AuthID. It skips unknown claims.
func (c *claimsDecoder) readClaim(name string) (err error) {
	switch name {
	case "whitelist-state":
		c.Allowlist, err = c.readUUID()
	case "authIndexValue":
		c.IndexValue, err = c.readString()
	case "otk":
		c.otk, c.hasOTK, err = c.readOTK()
	case "authIndexType":
		c.IndexType, err = c.readString()
	case "realm":
		c.Realm, err = c.readString()
	case "sessionId":
		c.hasSessionID = true
		err = c.readSessionID(&c.AuthID)
	case "step":
		var n int64
		n, err = c.readNonNegativeInt()
		c.Step = uint32(n) //nolint:gosec // overflow is checked on the next line
		if int64(c.Step) != n {
			err = errInvalidClaims
		}
	case "index":
		var n int64
		n, err = c.readNonNegativeInt()
		c.Index = uint64(n) //nolint:gosec // n is not negative
	case "trace":
		c.Trace, err = c.readTrace()
	case "exp":
		c.hasExp = true
		c.Expires, err = c.readUnixTime()
	case "iat":
		c.hasIat = true
		c.Issued, err = c.readUnixTime()
	default:
		err = c.skipValue()
	}
	return err
}

// readSessionID parses an authId's sessionId claim and fills in the given AuthID. The claim
// specifies where the login's state is stored, and contains either the login's ID or its
// client-side state.
func (s *scanner) readSessionID(a *AuthID) error {
	value, err := s.readStringBytes()
	if err != nil {
		return err
	}
	hexID, rest, ok := bytes.Cut(value, []byte("*"))
	if !ok {
		return errInvalidClaims
	}
	switch suffix := value[len(hexID):]; {
	case bytes.HasPrefix(suffix, []byte(jwtSuffix)):
		a.Store, a.Sealed = realm.JWT, Sealed(rest[len(jwtSuffix)-1:])
		if a.Sealed != "" {
			if len(hexID) > 0 {
				return errInvalidClaims
			}
			return nil
		}
	case string(suffix) == ctsSuffix:
		a.Store = realm.CTS
	}
	if len(hexID) != hex.EncodedLen(len(a.Journey)) {
		return errInvalidClaims
	}
	if _, err := hex.Decode(a.Journey[:], hexID); err != nil {
		return errInvalidClaims
	}
	return nil
}

// readOTK reads the otk (one-time key) claim. For a malformed value it returns ok == false instead
// of an error, because only a login that is stored on the client needs the claim to recover its
// journey ID.
func (s *scanner) readOTK() (otk [16]byte, ok bool, err error) {
	value, err := s.readStringBytes()
	if err != nil || len(value) != otkEncoding.EncodedLen(len(otk)) {
		return otk, false, err
	}
	_, decodeErr := otkEncoding.Decode(otk[:], value)
	return otk, decodeErr == nil, nil
}

// readUUID reads a JSON string that contains a UUID in canonical lowercase form.
func (s *scanner) readUUID() (id [16]byte, err error) {
	value, err := s.readStringBytes()
	if err != nil {
		return id, err
	}
	raw := bytes.ReplaceAll(value, []byte("-"), nil)
	if len(raw) != hex.EncodedLen(len(id)) {
		return id, errInvalidClaims
	}
	if _, err := hex.Decode(id[:], raw); err != nil || string(appendUUID(nil, id)) != string(value) {
		return id, errInvalidClaims
	}
	return id, nil
}

// readTrace decodes an authId's base64url trace claim, which holds the data for replaying the start
// of a login. It rejects more than MaxTrace decoded bytes.
func (s *scanner) readTrace() ([]byte, error) {
	value, err := s.readStringBytes()
	if err != nil {
		return nil, err
	}
	raw := make([]byte, b64.DecodedLen(len(value)))
	n, err := b64.Decode(raw, value)
	if err != nil || n > MaxTrace {
		return nil, errInvalidClaims
	}
	return raw[:n], nil
}

func (s *scanner) readUnixTime() (time.Time, error) {
	seconds, err := s.readNonNegativeInt()
	return time.Unix(seconds, 0).UTC(), err
}

// readNonNegativeInt reads a JSON number that must be an integer in the range [0, 2^53).
func (s *scanner) readNonNegativeInt() (int64, error) {
	s.peek()
	f, err := s.readNumber()
	if err == nil && (f < 0 || f >= 1<<53 || f != float64(int64(f))) {
		err = errInvalidClaims
	}
	return int64(f), err
}
