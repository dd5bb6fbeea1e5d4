package password

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

// The passwords of the test vectors below.
const (
	asciiPassword   identity.Secret = "correct horse"
	unicodePassword identity.Secret = "pässwörd 日本"
)

// vector is a hash and its password.
type vector struct {
	hash     identity.Hash
	password identity.Secret
}

// vectors returns hashes from other implementations: the reference argon2(1), passlib, Python's bcrypt and
// hashlib, and Apache's htpasswd. The hash of "password" comes from ForgeRock DS, and is published in forgeops.
func vectors() map[string]vector {
	return map[string]vector{
		"argon2id":             {"$argon2id$v=19$m=64,t=1,p=1$c29tZXNhbHQwMTIz$aT6A/yHGvRfIFC8zAbsla8fC0mnDvwzqy9gd7lrdNLQ", asciiPassword},
		"argon2id letters":     {"$argon2id$v=19$m=64,t=1,p=1$c29tZXNhbHQwMTIz$CdmVFbPZOeV/mnfK04T3mrXky3c+tNK4elmttjaLGs4", unicodePassword},
		"argon2id default":     {"$argon2id$v=19$m=19456,t=2,p=1$c29tZXNhbHQwMTIz$IcnGz8NMn/8pXQukWeDMrFohxADmign2rndHm96/rgQ", asciiPassword},
		"argon2i two lanes":    {"$argon2i$v=19$m=256,t=3,p=2$c29tZXNhbHQwMTIz$HEtV42axy3/IFfPBUfsEqnr2ar6BNYf3", asciiPassword},
		"argon2 in directory":  {"{ARGON2}$argon2id$v=19$m=64,t=1,p=1$c29tZXNhbHQwMTIz$aT6A/yHGvRfIFC8zAbsla8fC0mnDvwzqy9gd7lrdNLQ", asciiPassword},
		"bcrypt 2a":            {"$2a$04$lrvysAGcjzVfeTlTJdKsweGVVx2vyfkxQ2lKGOOh0Gv9G8cQU2MOO", asciiPassword},
		"bcrypt 2b":            {"$2b$04$/1VrAhmx/biF92qmqeg4tOXfqi/wpebWoxxlLz07QZOjyRT0pH80u", asciiPassword},
		"bcrypt 2y":            {"$2y$04$wZ2mLUCLX3bI6AK0MXu.ae18E9bWVisJk.OYXpMjwZ26crDnas6la", asciiPassword},
		"bcrypt letters":       {"$2b$05$qp/5fz4yytnv2MKOnPNyp.PqECnWOM9zw6B/5cuXGedyp75fUu/LO", unicodePassword},
		"bcrypt 72 bytes":      {"$2b$04$00nb9E/nUkWGsxSwtsLDF.PEkC9XGy9oDjCApRdVUtctzO2QKiwU6", identity.Secret(strings.Repeat("x", 72))},
		"bcrypt in directory":  {"{BCRYPT}$2b$04$/1VrAhmx/biF92qmqeg4tOXfqi/wpebWoxxlLz07QZOjyRT0pH80u", asciiPassword},
		"scrypt":               {"$scrypt$ln=10,r=8,p=1$MDEyMzQ1Njc4OWFiY2RlZg$6g3umF+uVrJsObaTZhIbbTlgrvOEFcCItdwSjtPF67M", asciiPassword},
		"scrypt letters":       {"$scrypt$ln=4,r=8,p=2$//79/Pv6+fg$FSB/bAq6JalDOuhwlGQAv7vNH9RWnPG1zWBbxyt/eHE", unicodePassword},
		"PBKDF2 sha1":          {"$pbkdf2$1000$//79/Pv6.fg$A6kNvE7vNTpkw9cHDHSXLTyEhac", asciiPassword},
		"PBKDF2 sha256":        {"$pbkdf2-sha256$1000$MDEyMzQ1Njc4OWFiY2RlZg$cBg8D2DungRB9k76szThf5ehfyBz991ay6PT8Srwk4M", asciiPassword},
		"PBKDF2 sha512":        {"$pbkdf2-sha512$1000$MDEyMzQ1Njc4OWFiY2RlZg$Md8JuCPb1hpo/wCpanrpwscuJZptYXjfYvkGpBz/45wiZ.NyuY9Ax3Aee1yCwc4seoG7rTKDDxYe0tA0odZMAg", unicodePassword},
		"directory sha1":       {"{PBKDF2}1000:wQoBU7GXMNo2CJC+raijrf6key5zYWx0c2FsdA==", asciiPassword},
		"directory sha512":     {"{PBKDF2-HMAC-SHA512}1000:Md8JuCPb1hpo/wCpanrpwscuJZptYXjfYvkGpBz/45wiZ+NyuY9Ax3Aee1yCwc4seoG7rTKDDxYe0tA0odZMAjAxMjM0NTY3ODlhYmNkZWY=", unicodePassword},
		"ForgeRock DS sha256":  {"{PBKDF2-HMAC-SHA256}10000:xKsMmlzVLRYdYzcgBuD3ZIAeSj8tNhjDHGFDqhth8Kcbw5qjL5UZxaiS2awL1HjO", "password"},
		"directory lower case": {"{pbkdf2}1000:wQoBU7GXMNo2CJC+raijrf6key5zYWx0c2FsdA==", asciiPassword},
	}
}

func TestVerifyKnownAnswers(t *testing.T) {
	for name, v := range vectors() {
		t.Run(name, func(t *testing.T) {
			if ok, err := Verify(v.hash, v.password); err != nil || !ok {
				t.Errorf("right password: %t, %v", ok, err)
			}
			wrong := v.password[1:]
			if ok, err := Verify(v.hash, wrong); err != nil || ok {
				t.Errorf("wrong password: %t, %v", ok, err)
			}
			if err := Check(v.hash); err != nil {
				t.Errorf("Check: %v", err)
			}
		})
	}
}

// TestVerifyReadsTheWholeDigest changes one character of a vector's digest at a time, and checks that the
// password no longer matches. To stay fast, it tries every eighth character and each of the last 16.
func TestVerifyReadsTheWholeDigest(t *testing.T) {
	testenv.SkipUnlessSlow(t, "computes costly hashes")
	for name, v := range vectors() {
		if strings.Contains(string(v.hash), "m=19456") || strings.Contains(string(v.hash), "}10000:") {
			continue // slow, and other vectors cover the same code
		}
		t.Run(name, func(t *testing.T) {
			text := []byte(v.hash)
			first := bytes.LastIndexAny(text, "$:") + 1
			if strings.HasPrefix(name, "bcrypt") {
				first += 22 // skip the salt, whose last character has unused bits
			}
			for i := first; i < len(text); i++ {
				if (i-first)%8 != 0 && i < len(text)-16 {
					continue
				}
				changed := bytes.Clone(text)
				changed[i] = 'A' + (changed[i]+1)%26
				if bytes.Equal(changed, text) {
					continue
				}
				if ok, _ := Verify(identity.Hash(changed), v.password); ok {
					t.Errorf("matches with character %d changed", i)
				}
			}
		})
	}
}

func TestCheckRefuses(t *testing.T) {
	const salt, digest = "c29tZXNhbHQwMTIz", "aT6A/yHGvRfIFC8zAbsla8fC0mnDvwzqy9gd7lrdNLQ"
	for name, tc := range map[string]struct {
		hash identity.Hash
		want error
	}{
		"empty":                    {"", ErrHash},
		"in clear":                 {"hunter2", ErrHash},
		"too long":                 {identity.Hash("$argon2id$" + strings.Repeat("x", 600)), ErrHash},
		"line end":                 {"$argon2id$v=19$m=64,t=1,p=1$" + salt + "$" + digest + "\n", ErrHash},
		"unknown kind":             {"$9$abc$def", ErrHash},
		"argon2d":                  {"$argon2d$v=19$m=64,t=1,p=1$" + salt + "$" + digest, ErrHash},
		"argon2 version 16":        {"$argon2id$v=16$m=64,t=1,p=1$" + salt + "$" + digest, ErrHash},
		"argon2 without version":   {"$argon2id$m=64,t=1,p=1$" + salt + "$" + digest, ErrHash},
		"argon2 parameter order":   {"$argon2id$v=19$t=1,m=64,p=1$" + salt + "$" + digest, ErrHash},
		"argon2 extra parameter":   {"$argon2id$v=19$m=64,t=1,p=1,keyid=AA$" + salt + "$" + digest, ErrHash},
		"argon2 no passes":         {"$argon2id$v=19$m=64,t=0,p=1$" + salt + "$" + digest, ErrHash},
		"argon2 no lanes":          {"$argon2id$v=19$m=64,t=1,p=0$" + salt + "$" + digest, ErrHash},
		"argon2 lanes over a byte": {"$argon2id$v=19$m=64,t=1,p=257$" + salt + "$" + digest, ErrHash},
		"argon2 memory under 8p":   {"$argon2id$v=19$m=15,t=1,p=2$" + salt + "$" + digest, ErrHash},
		"argon2 leading zero":      {"$argon2id$v=19$m=064,t=1,p=1$" + salt + "$" + digest, ErrHash},
		"argon2 sign":              {"$argon2id$v=19$m=+64,t=1,p=1$" + salt + "$" + digest, ErrHash},
		"argon2 overflow":          {"$argon2id$v=19$m=4294967360,t=1,p=1$" + salt + "$" + digest, ErrHash},
		"argon2 too much memory":   {"$argon2id$v=19$m=4194304,t=1,p=1$" + salt + "$" + digest, ErrCost},
		"argon2 too many passes":   {"$argon2id$v=19$m=64,t=4294967295,p=1$" + salt + "$" + digest, ErrCost},
		"argon2 all of it":         {"$argon2id$v=19$m=4294967295,t=4294967295,p=255$" + salt + "$" + digest, ErrCost},
		"short salt":               {"$argon2id$v=19$m=64,t=1,p=1$c29t$" + digest, ErrHash},
		"short digest":             {"$argon2id$v=19$m=64,t=1,p=1$" + salt + "$" + salt, ErrHash},
		"base64 of no kind":        {"$argon2id$v=19$m=64,t=1,p=1$" + salt + "$" + digest + "!", ErrHash},
		"bcrypt 2z":                {"$2z$04$/1VrAhmx/biF92qmqeg4tOXfqi/wpebWoxxlLz07QZOjyRT0pH80u", ErrHash},
		"bcrypt cost 3":            {"$2b$03$/1VrAhmx/biF92qmqeg4tOXfqi/wpebWoxxlLz07QZOjyRT0pH80u", ErrHash},
		"bcrypt cost 15":           {"$2b$15$/1VrAhmx/biF92qmqeg4tOXfqi/wpebWoxxlLz07QZOjyRT0pH80u", ErrCost},
		"bcrypt cost 31":           {"$2b$31$/1VrAhmx/biF92qmqeg4tOXfqi/wpebWoxxlLz07QZOjyRT0pH80u", ErrCost},
		"bcrypt cost of letters":   {"$2b$0x$/1VrAhmx/biF92qmqeg4tOXfqi/wpebWoxxlLz07QZOjyRT0pH80u", ErrHash},
		"bcrypt cut":               {"$2b$04$/1VrAhmx/biF92qmqeg4tOXfqi/wpebWoxxlLz07QZOjyRT0pH80", ErrHash},
		"bcrypt never matching":    {"$2b$04$/1VrAhmx/biF92qmqeg4tOXfqi/wpebWoxxlLz07QZOjyRT0pH80v", ErrHash},
		"scrypt too much memory":   {"$scrypt$ln=20,r=8,p=1$" + salt + "$" + digest, ErrCost},
		"scrypt too much time":     {"$scrypt$ln=14,r=8,p=100$" + salt + "$" + digest, ErrCost},
		"scrypt overflow":          {"$scrypt$ln=63,r=8,p=1$" + salt + "$" + digest, ErrHash},
		"scrypt r times p":         {"$scrypt$ln=1,r=4294967295,p=4294967295$" + salt + "$" + digest, ErrHash},
		"scrypt no r":              {"$scrypt$ln=4,r=0,p=1$" + salt + "$" + digest, ErrHash},
		"PBKDF2 too much time":     {"$pbkdf2-sha256$4294967295$" + salt + "$" + digest, ErrCost},
		"PBKDF2 no iterations":     {"$pbkdf2-sha256$0$" + salt + "$" + digest, ErrHash},
		"PBKDF2 short digest":      {identity.Hash("$pbkdf2-sha512$1000$" + salt + "$" + digest[:16]), ErrHash},
		"PBKDF2 long digest":       {"$pbkdf2$1000$" + salt + "$" + digest, ErrHash},
		"directory too much time":  {"{PBKDF2}100000000:wQoBU7GXMNo2CJC+raijrf6key5zYWx0c2FsdA==", ErrCost},
		"directory without salt":   {"{PBKDF2}1000:wQoBU7GXMNo2CJC+raijrf6key4=", ErrHash},
		"directory open brace":     {"{PBKDF2", ErrHash},
		"SHA too short":            {"{SSHA}W6ph5Mm5Pz8GgiULbPgzG37m", ErrHash},
		"wrapped no kind":          {"$wrapped$SHB$i=0,l=20$" + salt + "$argon2id$v=19$m=64,t=1,p=1$" + salt + "$" + digest, ErrHash},
		"wrapped SHA with rounds":  {"$wrapped$SHA$i=1,l=20$" + salt + "$argon2id$v=19$m=64,t=1,p=1$" + salt + "$" + digest, ErrHash},
		"wrapped no rounds":        {"$wrapped$pbkdf2$i=0,l=20$" + salt + "$argon2id$v=19$m=64,t=1,p=1$" + salt + "$" + digest, ErrHash},
		"wrapped too much time":    {"$wrapped$pbkdf2$i=4294967295,l=20$" + salt + "$argon2id$v=19$m=64,t=1,p=1$" + salt + "$" + digest, ErrCost},
		"wrapped cut":              {"$wrapped$SHA$i=0,l=20$" + salt, ErrHash},
		"clear":                    {"{CLEAR}hunter2", ErrHash},
	} {
		t.Run(name, func(t *testing.T) {
			start := time.Now()
			err := Check(tc.hash)
			if !errors.Is(err, tc.want) {
				t.Fatalf("Check = %v, want %v", err, tc.want)
			}
			if strings.Contains(err.Error(), "hunter2") || strings.Contains(err.Error(), digest) {
				t.Fatalf("the error reveals the secret: %v", err)
			}
			if _, verifyErr := Verify(tc.hash, asciiPassword); !errors.Is(verifyErr, tc.want) {
				t.Fatalf("Verify = %v, want %v", verifyErr, tc.want)
			}
			if took := time.Since(start); took > time.Second {
				t.Fatalf("the rejection took %s, want less than a second", took)
			}
		})
	}
}

func TestVerifyRefusesPasswords(t *testing.T) {
	const bcryptHash = "$2b$04$00nb9E/nUkWGsxSwtsLDF.PEkC9XGy9oDjCApRdVUtctzO2QKiwU6"
	for name, tc := range map[string]struct {
		hash     identity.Hash
		password identity.Secret
	}{
		"empty":     {bcryptHash, ""},
		"too long":  {"$pbkdf2$1000$//79/Pv6.fg$A6kNvE7vNTpkw9cHDHSXLTyEhac", identity.Secret(strings.Repeat("x", identity.MaxPasswordBytes+1))},
		"zero byte": {bcryptHash, "x\x00x"},
	} {
		t.Run(name, func(t *testing.T) {
			ok, err := Verify(tc.hash, tc.password)
			if ok || !errors.Is(err, identity.ErrPassword) {
				t.Fatalf("Verify = %t, %v", ok, err)
			}
			if _, err := Prepare(tc.hash, tc.password); !errors.Is(err, identity.ErrPassword) {
				t.Fatalf("Prepare = %v", err)
			}
		})
	}
}

// TestUnicodeNormalization checks Unicode normalization: an accented letter is one code point on some systems
// and two on others.
func TestUnicodeNormalization(t *testing.T) {
	p := Params{Memory: 64, Time: 1, Threads: 1}
	const composed, decomposed, other identity.Secret = "p\u00e4ssw\u00f6rd", "pa\u0308sswo\u0308rd", "passw\u00f6rd"
	for _, set := range []identity.Secret{composed, decomposed} {
		h, err := Hash(set, p, strings.NewReader("0123456789abcdef"))
		if err != nil {
			t.Fatal(err)
		}
		for typed, want := range map[identity.Secret]bool{composed: true, decomposed: true, "p\u00e4sswo\u0308rd": true, other: false, "password": false} {
			if ok, err := Verify(h, typed); err != nil || ok != want {
				t.Errorf("set as %+q, typed as %+q: %t, %v", string(set), string(typed), ok, err)
			}
		}
	}
}

// TestBcryptReads72Bytes checks that bcrypt uses only the first 72 bytes of a password, even if that splits a
// character. The systems that create these hashes do the same.
func TestBcryptReads72Bytes(t *testing.T) {
	const of72, letters71 identity.Hash = "$2b$04$00nb9E/nUkWGsxSwtsLDF.PEkC9XGy9oDjCApRdVUtctzO2QKiwU6", "$2b$04$CCCCCCCCCCCCCCCCCCCCC.P0Ax.Bn0wF.F4LYqseerd2lr79STL9y"
	for name, tc := range map[string]struct {
		hash     identity.Hash
		password string
		want     bool
	}{
		"72":              {of72, strings.Repeat("x", 72), true},
		"80":              {of72, strings.Repeat("x", 80), true},
		"longest":         {of72, strings.Repeat("x", identity.MaxPasswordBytes), true},
		"71":              {of72, strings.Repeat("x", 71), false},
		"80, another":     {of72, strings.Repeat("x", 71) + "yxxxxxxxx", false},
		"letter in two":   {letters71, strings.Repeat("x", 71) + "ä", true},
		"letter in other": {letters71, strings.Repeat("x", 71) + "x", false},
	} {
		t.Run(name, func(t *testing.T) {
			if ok, err := Verify(tc.hash, identity.Secret(tc.password)); err != nil || ok != tc.want {
				t.Fatalf("Verify = %t, %v; want %t", ok, err, tc.want)
			}
		})
	}
}

func TestHash(t *testing.T) {
	p := Params{Memory: 64, Time: 1, Threads: 1}
	salt := strings.NewReader("0123456789abcdef")
	h, err := Hash(unicodePassword, p, salt)
	if err != nil {
		t.Fatal(err)
	}
	if want := "$argon2id$v=19$m=64,t=1,p=1$MDEyMzQ1Njc4OWFiY2RlZg$"; !strings.HasPrefix(string(h), want) {
		t.Fatalf("got the hash %q, want the prefix %q", string(h), want)
	}
	if ok, err := Verify(h, unicodePassword); err != nil || !ok {
		t.Fatalf("verifying the new hash: got %t, %v", ok, err)
	}
	if text := fmt.Sprintf("%v %+v %#v", h, h, h); strings.Contains(text, "argon") {
		t.Fatalf("a hash prints as %s", text)
	}
	var log bytes.Buffer
	slog.New(slog.NewTextHandler(&log, nil)).Info("x", "hash", h, "password", unicodePassword)
	if strings.Contains(log.String(), "argon") || strings.Contains(log.String(), "日本") {
		t.Fatalf("the log reveals the hash or the password: %s", log.String())
	}
}

func TestHashRejectsInvalidInput(t *testing.T) {
	broken := errors.New("no entropy")
	good := Params{Memory: 64, Time: 1, Threads: 1}
	for name, tc := range map[string]struct {
		password identity.Secret
		params   Params
		want     error
	}{
		"empty password": {"", good, identity.ErrPassword},
		"long password":  {identity.Secret(strings.Repeat("x", identity.MaxPasswordBytes+1)), good, identity.ErrPassword},
		"zero params":    {asciiPassword, Params{}, ErrHash},
		"too costly":     {asciiPassword, Params{Memory: 1 << 20, Time: 1, Threads: 1}, ErrCost},
		"no salt":        {asciiPassword, good, broken},
	} {
		t.Run(name, func(t *testing.T) {
			if h, err := Hash(tc.password, tc.params, iotest.ErrReader(broken)); h != "" || !errors.Is(err, tc.want) {
				t.Fatalf("Hash = %q, %v; want %v", string(h), err, tc.want)
			}
		})
	}
}

func TestNeedsRehash(t *testing.T) {
	policy := Params{Memory: 64, Time: 2, Threads: 1}
	for name, tc := range map[string]struct {
		hash identity.Hash
		want bool
	}{
		"as the policy":  {"$argon2id$v=19$m=64,t=2,p=1$c29tZXNhbHQwMTIz$aT6A/yHGvRfIFC8zAbsla8fC0mnDvwzqy9gd7lrdNLQ", false},
		"stronger":       {"$argon2id$v=19$m=128,t=3,p=2$c29tZXNhbHQwMTIz$aT6A/yHGvRfIFC8zAbsla8fC0mnDvwzqy9gd7lrdNLQ", false},
		"less memory":    {"$argon2id$v=19$m=32,t=9,p=1$c29tZXNhbHQwMTIz$aT6A/yHGvRfIFC8zAbsla8fC0mnDvwzqy9gd7lrdNLQ", true},
		"fewer passes":   {"$argon2id$v=19$m=256,t=1,p=1$c29tZXNhbHQwMTIz$aT6A/yHGvRfIFC8zAbsla8fC0mnDvwzqy9gd7lrdNLQ", true},
		"argon2i":        {"$argon2i$v=19$m=64,t=2,p=1$c29tZXNhbHQwMTIz$aT6A/yHGvRfIFC8zAbsla8fC0mnDvwzqy9gd7lrdNLQ", true},
		"bcrypt":         {"$2b$04$/1VrAhmx/biF92qmqeg4tOXfqi/wpebWoxxlLz07QZOjyRT0pH80u", true},
		"nothing at all": {"", false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := NeedsRehash(tc.hash, policy); got != tc.want {
				t.Fatalf("NeedsRehash = %t", got)
			}
		})
	}
}

// FuzzVerify checks that any text is either rejected or has an estimated cost within the limits. A hash that is
// estimated to be cheap must really be fast to verify.
func FuzzVerify(f *testing.F) {
	for _, all := range []map[string]vector{vectors(), foreignVectors()} {
		for _, v := range all {
			f.Add(string(v.hash), string(v.password))
		}
	}
	f.Add("$scrypt$ln=20,r=8,p=1$c29tZXNhbHQwMTIz$aT6A/yHGvRfIFC8zAbsla8fC0mnDvwzqy9gd7lrdNLQ", "x")
	limit := MaxCost()
	f.Fuzz(func(t *testing.T, text, password string) {
		s, _, err := parse(identity.Hash(text))
		if err != nil {
			if !errors.Is(err, ErrHash) && !errors.Is(err, ErrCost) {
				t.Fatalf("got %v, want ErrHash or ErrCost", err)
			}
			return
		}
		cost := s.cost()
		if cost.Time <= 0 || cost.Memory <= 0 || cost.Time > limit.Time || cost.Memory > limit.Memory {
			t.Fatalf("the cost %+v of %q is outside the limits", cost, text)
		}
		if cost.Time > 5*time.Millisecond {
			return
		}
		start := time.Now()
		_, err = Verify(identity.Hash(text), identity.Secret(password))
		if err != nil && !errors.Is(err, identity.ErrPassword) {
			t.Fatalf("Verify of a checked hash: %v", err)
		}
		if took := time.Since(start); took > time.Second {
			t.Fatalf("%q took %s, estimated %s", text, took, cost.Time)
		}
	})
}
