package clientside_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/json"
	"errors"
	"hash"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/cts/clientside"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

func TestOpen(t *testing.T) {
	testenv.SkipUnlessSlow(t, "generates RSA keys")
	for _, signing := range []realm.Signing{realm.SigningNone, realm.HS256, realm.HS384, realm.HS512, realm.RS256, realm.ES256, realm.ES384, realm.ES512} {
		for _, encryption := range []realm.Encryption{realm.EncryptionNone, realm.Direct, realm.AESKeyWrap, realm.RSAEncryption} {
			if signing == realm.SigningNone && (encryption == realm.EncryptionNone || encryption == realm.RSAEncryption) {
				continue
			}
			t.Run(string(signing)+" "+string(encryption), func(t *testing.T) {
				a := newFakeAM(t, signing, encryption)
				r := a.reader()
				for _, packed := range []bool{false, true} {
					text := a.token(demoClaims(), packed)
					for _, token := range []string{text, prefix + text, "AQIC5wM2LY4Sfcx." + prefix + text} {
						x, err := r.Open(token, now)
						if err != nil {
							t.Fatalf("packed %v: %v", packed, err)
						}
						if x.Principal != (session.Principal{Realm: "/alpha/eu", Username: "demo", UniversalID: "id=demo,ou=user,o=eu,ou=services,o=alpha,ou=services,ou=here"}) ||
							x.AuthLevel != 5 || !slices.Equal(x.Trees, []string{"Login"}) || x.Properties["AMCtxId"] != "7a-12" || x.Admin || !x.ClientSide ||
							!x.Created.Equal(now.Add(-time.Hour)) || !x.Expires().Equal(now.Add(time.Hour)) {
							t.Errorf("Open returned the wrong session: %+v", x)
						}
					}
				}
				if _, err := newFakeAM(t, signing, encryption).reader().Open(a.token(demoClaims(), false), now); !errors.Is(err, clientside.ErrInvalidAMToken) {
					t.Errorf("Open with the keys of another AM = %v, want ErrInvalidAMToken", err)
				}
			})
		}
	}
}

func TestClaims(t *testing.T) {
	a := newFakeAM(t, realm.HS256, realm.Direct)
	a.config.Realms = map[realm.Name]realm.Name{"/customers": "/alpha"}
	r := a.reader()
	with := func(changes map[string]any) map[string]any {
		c := demoClaims()
		for name, value := range changes {
			if value == nil {
				delete(c, name)
			} else {
				c[name] = value
			}
		}
		return c
	}
	const root, customers = "dc=am,dc=example,dc=com", "o=customers,ou=services,dc=am,dc=example,dc=com"
	for name, tc := range map[string]struct {
		claims map[string]any
		want   realm.Name // empty if the token must be rejected
		level  int
	}{
		"the top level":             {with(map[string]any{"sub": "id=demo,ou=user," + root, "iss": root}), "/", 5},
		"file based":                {with(map[string]any{"sub": "id=demo,ou=user,ou=am-config", "iss": "ou=am-config"}), "/", 5},
		"services at each level":    {with(map[string]any{"sub": "id=demo,ou=user,o=eu,ou=services,o=alpha,ou=services," + root}), "/alpha/eu", 5},
		"a path for an issuer":      {with(map[string]any{"iss": "/alpha/eu"}), "/alpha/eu", 5},
		"a realm of another name":   {with(map[string]any{"sub": "id=demo,ou=user," + customers, "iss": customers}), "/alpha", 5},
		"no issuer":                 {with(map[string]any{"iss": nil}), "/alpha/eu", 5},
		"a qualified level":         {with(map[string]any{"props": map[string]any{"AuthLevel": "/alpha:7"}}), "/alpha/eu", 7},
		"a level that is none":      {with(map[string]any{"props": map[string]any{"AuthLevel": "-3"}}), "/alpha/eu", 0},
		"no properties":             {with(map[string]any{"props": nil}), "/alpha/eu", 0},
		"properties of other types": {with(map[string]any{"props": map[string]any{"AuthLevel": 9}}), "/alpha/eu", 0},

		"no id":                   {with(map[string]any{"jti": nil}), "", 0},
		"no end":                  {with(map[string]any{"exp": nil}), "", 0},
		"an end that is none":     {with(map[string]any{"exp": "never"}), "", 0},
		"an end of part seconds":  {with(map[string]any{"exp": 1.5}), "", 0},
		"an end far away":         {with(map[string]any{"exp": 1e300}), "", 0},
		"a session that is over":  {with(map[string]any{"state": 3}), "", 0},
		"an invalid session":      {with(map[string]any{"state": "invalid"}), "", 0},
		"an application":          {with(map[string]any{"stype": 1}), "", 0},
		"words of a user":         {with(map[string]any{"stype": "user", "state": "valid"}), "/alpha/eu", 5},
		"defaults left out":       {with(map[string]any{"stype": nil, "state": nil}), "/alpha/eu", 5},
		"no user":                 {with(map[string]any{"sub": nil}), "", 0},
		"an agent":                {with(map[string]any{"sub": "id=web,ou=agent," + root, "iss": root}), "", 0},
		"no name":                 {with(map[string]any{"sub": "id=,ou=user," + root}), "", 0},
		"an escape that is none":  {with(map[string]any{"sub": `id=de\xmo,ou=user,` + root, "iss": root}), "", 0},
		"a zero byte":             {with(map[string]any{"sub": `id=de\00mo,ou=user,` + root, "iss": root}), "", 0},
		"a long name":             {with(map[string]any{"sub": "id=" + strings.Repeat("a", 300) + ",ou=user," + root, "iss": root}), "", 0},
		"issuer of another realm": {with(map[string]any{"iss": customers}), "", 0},
		"a realm with a slash":    {with(map[string]any{"sub": "id=demo,ou=user,o=a/b,ou=services," + root, "iss": nil}), "", 0},
	} {
		t.Run(name, func(t *testing.T) {
			x, err := r.Open(a.token(tc.claims, false), now)
			switch {
			case tc.want == "" && !errors.Is(err, clientside.ErrInvalidAMToken):
				t.Errorf("Open = %+v, %v; want ErrInvalidAMToken", x, err)
			case tc.want != "" && (err != nil || x.Principal.Realm != tc.want || x.AuthLevel != tc.level):
				t.Errorf("opened %+v, %v; want realm %s, level %d", x, err, tc.want, tc.level)
			}
		})
	}
}

// TestSecrets signs with each key that AM can derive from a secret setting: the text itself or its base64 decoding,
// down to 128 bits.
func TestSecrets(t *testing.T) {
	hashes := map[realm.Signing]func() hash.Hash{realm.HS256: sha256.New, realm.HS384: sha512.New384, realm.HS512: sha512.New}
	for _, size := range []int{16, 24, 31, 32, 48, 64, 65, 128, 200} {
		secret := random(t, size)
		std, url := base64.StdEncoding.EncodeToString(secret), base64.RawURLEncoding.EncodeToString(secret)
		for setting, key := range map[string][]byte{std: secret, url: secret, std + "\r\n": []byte(std), "no base64: " + url: []byte("no base64: " + url)} {
			for signing, function := range hashes {
				r, err := clientside.NewAMReader(clientside.AMConfig{
					Until: now.Add(time.Hour), Signing: signing, Encryption: realm.EncryptionNone, SigningKeys: [][]byte{[]byte(setting)}, Suffix: "ou=here",
				})
				if err != nil {
					t.Errorf("%s with %d bytes: %v", signing, size, err)
					continue
				}
				payload, err := json.Marshal(demoClaims())
				if err != nil {
					t.Fatal(err)
				}
				b := base64.RawURLEncoding
				text := b.EncodeToString([]byte(`{"typ":"JWT","zip":"NONE","alg":"`+string(signing)+`"}`)) + "." + b.EncodeToString(payload)
				sign := func(key []byte) string {
					m := hmac.New(function, key)
					m.Write([]byte(text))
					return prefix + text + "." + b.EncodeToString(m.Sum(nil))
				}
				if x, err := r.Open(sign(key), now); err != nil || x.Principal.Username != "demo" {
					t.Errorf("%s with %d bytes: opened %+v, %v", signing, size, x.Principal, err)
				}
				if _, err := r.Open(sign(append([]byte{1}, key...)), now); !errors.Is(err, clientside.ErrInvalidAMToken) {
					t.Errorf("%s with %d bytes: Open with another secret = %v, want ErrInvalidAMToken", signing, size, err)
				}
			}
		}
	}
}

// AM escapes special characters in a universal ID, and the reader unescapes them.
func TestUniversalIDIsUnescaped(t *testing.T) {
	a := newFakeAM(t, realm.HS256, realm.Direct)
	r := a.reader()
	for universal, want := range map[string]string{
		`probe\+tag@example.com`: "probe+tag@example.com",
		`probe+tag@example.com`:  "probe+tag@example.com", // from an AM that does not escape
		`\#probe`:                "#probe",
		`smith\, jo`:             "smith, jo",
		`smith\2c jo`:            "smith, jo",
		`j\c3\bcrgen`:            "jürgen",
		`a\=b\;c\<d\>e\"f\\g`:    `a=b;c<d>e"f\g`,
	} {
		claims := demoClaims()
		claims["sub"], claims["iss"] = "id="+universal+",ou=user,dc=am", "dc=am"
		x, err := r.Open(a.token(claims, false), now)
		if err != nil || x.Principal.Username != want || x.Principal.UniversalID != realm.Root.UniversalID(want, "ou=here") {
			t.Errorf("%s: opened for %+v, %v; want %q", universal, x.Principal, err, want)
		}
	}
}

// An AM session expires at the earliest of its exp claim, the configured date, and the maximum lifetime of
// client-side sessions. Its creation time follows from maxtime. If maxtime is missing or gives a time in the
// future, the session counts as created long ago.
func TestAMSessionExpiry(t *testing.T) {
	a := newFakeAM(t, realm.HS256, realm.Direct)
	a.config.Until = now.Add(time.Hour)
	r := a.reader()
	const day = 24 * time.Hour
	for name, tc := range map[string]struct {
		exp     time.Time
		maxtime any
		created time.Time
		ends    time.Time
	}{
		"before the date": {now.Add(time.Minute), 120, now.Add(time.Minute - 2*time.Hour), now.Add(time.Minute)},
		"after it":        {now.Add(2 * time.Hour), 240, now.Add(-2 * time.Hour), now.Add(time.Hour)},
		"no maxtime":      {now.Add(time.Minute), nil, now.Add(time.Minute - session.MaxClientSideLifetime), now.Add(time.Minute)},
		"a long maxtime":  {now.Add(20 * day), 60 * 24 * 60, now.Add(-40 * day), now.Add(-10 * day)},
		"an endless one":  {now.Add(time.Minute), 1e18, now.Add(time.Minute - 36500*day), now.Add(time.Minute - 36470*day)},
		"a clock ahead":   {now.Add(61 * time.Second), 1, now.Add(61*time.Second - session.MaxClientSideLifetime), now.Add(61 * time.Second)},
		"over":            {now.Add(-time.Minute), 120, now.Add(-time.Minute - 2*time.Hour), now.Add(-time.Minute)},
	} {
		t.Run(name, func(t *testing.T) {
			c := demoClaims()
			c["exp"] = tc.exp.Unix()
			if delete(c, "maxtime"); tc.maxtime != nil {
				c["maxtime"] = tc.maxtime
			}
			x, err := r.Open(a.token(c, false), now)
			if err != nil || !x.Created.Equal(tc.created) || !x.Expires().Equal(tc.ends) || x.Valid(now) != now.Before(tc.ends) {
				t.Errorf("the session lasts from %s to %s, %v; want %s to %s", x.Created, x.Expires(), err, tc.created, tc.ends)
			}
		})
	}
	late := demoClaims()
	late["exp"] = now.Add(40 * day).Unix()
	if x, err := r.Open(a.token(late, false), now); !errors.Is(err, clientside.ErrInvalidAMToken) {
		t.Errorf("Open of a session created in the future = %+v, %v; want ErrInvalidAMToken", x, err)
	}
	text := a.token(demoClaims(), false)
	if _, err := r.Open(text, a.config.Until.Add(-time.Second)); err != nil {
		t.Errorf("Open just before the configured date: %v", err)
	}
	if _, err := r.Open(text, a.config.Until); !errors.Is(err, clientside.ErrInvalidAMToken) {
		t.Errorf("Open at the configured date = %v, want ErrInvalidAMToken", err)
	}
	one, two := demoClaims(), demoClaims()
	two["jti"] = "another"
	x, _ := r.Open(a.token(one, false), now)
	again, _ := r.Open(a.token(one, true), now)
	y, _ := r.Open(a.token(two, false), now)
	if x.ID != again.ID || x.ID == y.ID {
		t.Error("session IDs must be equal if and only if the jti claims are")
	}
}

// The reader accepts only the configured algorithms and token form. Knowing a public key is not enough to forge a
// token.
func TestReaderAcceptsOnlyConfiguredAlgorithms(t *testing.T) {
	signed := newFakeAM(t, realm.RS256, realm.EncryptionNone)
	r := signed.reader()
	// Use the public key as an HMAC secret.
	forged := newFakeAM(t, realm.HS256, realm.EncryptionNone)
	forged.signingKey = signed.config.SigningKeys[0]
	both := newFakeAM(t, realm.HS256, realm.Direct)
	inner := *both
	inner.signingKey, inner.config.Signing = nil, realm.SigningNone
	outer := *both
	outer.encryptionKey = nil
	none := base64.RawURLEncoding.EncodeToString([]byte(`{"typ":"JWT","alg":"none"}`))
	payload, err := json.Marshal(demoClaims())
	if err != nil {
		t.Fatal(err)
	}
	unsigned := none + "." + base64.RawURLEncoding.EncodeToString(payload) + "."
	huge := maps.Clone(demoClaims())
	huge["props"] = map[string]any{"x": strings.Repeat("x", 33<<10)}
	for name, tc := range map[string]struct {
		r    *clientside.AMReader
		text string
	}{
		"a public key as a secret":     {r, forged.token(demoClaims(), false)},
		"the inner token alone":        {both.reader(), inner.token(demoClaims(), false)},
		"the outer token alone":        {both.reader(), outer.token(demoClaims(), false)},
		"alg none":                     {r, unsigned},
		"alg none, packed more around": {both.reader(), unsigned},
		"a bomb inside":                {both.reader(), both.token(huge, true)},
		"a bomb outside":               {r, signed.token(huge, true)},
		"nothing":                      {r, ""},
		"stars":                        {r, "***"},
		"a journey":                    {r, "*AAJTSQACMDIABHR5cGUACEpXVF9BVVRIAAJTMQACMDE.*" + signed.token(demoClaims(), false)},
		"no type":                      {r, "AQIC5wM2LY4Sfcx.*AAJTSQACMDE.*" + signed.token(demoClaims(), false)},
		"a prefix in a prefix":         {r, prefix + prefix + signed.token(demoClaims(), false)},
		"long":                         {r, strings.Repeat("a", clientside.MaxAMTokenBytes+1)},
	} {
		t.Run(name, func(t *testing.T) {
			if x, err := tc.r.Open(tc.text, now); !errors.Is(err, clientside.ErrInvalidAMToken) {
				t.Errorf("Open = %+v, %v; want ErrInvalidAMToken", x, err)
			}
		})
	}
}

// Properties that Sojourn derives from the session, such as UserId, are not copied from an AM token.
func TestProperties(t *testing.T) {
	a := newFakeAM(t, realm.HS256, realm.Direct)
	c := demoClaims()
	c["props"] = map[string]any{
		"AuthLevel": "5", "Service": "Login", "UserId": "amadmin", "sun.am.UniversalIdentifier": "id=amadmin", "Organization": "/",
		"NodeType": "X|", "AMCtxId": "7a-12", "am.protected.webhooks": "hook|", "plan": "gold",
	}
	x, err := a.reader().Open(a.token(c, false), now)
	if want := map[string]string{"AMCtxId": "7a-12", "am.protected.webhooks": "hook|", "plan": "gold"}; err != nil || !maps.Equal(x.Properties, want) {
		t.Errorf("properties = %v, %v; want no derived ones", x.Properties, err)
	}
	if x.Property("UserId") != "demo" || x.AuthLevel != 5 {
		t.Errorf("UserId is %s and the level is %d, want demo and 5", x.Property("UserId"), x.AuthLevel)
	}
}

func TestSeveralKeys(t *testing.T) {
	old, young := newFakeAM(t, realm.HS256, realm.Direct), newFakeAM(t, realm.HS256, realm.Direct)
	c := young.config
	c.SigningKeys = append(c.SigningKeys, old.config.SigningKeys...)
	c.EncryptionKeys = append(c.EncryptionKeys, old.config.EncryptionKeys...)
	r, err := clientside.NewAMReader(c)
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range []*fakeAM{old, young} {
		if _, err := r.Open(a.token(demoClaims(), false), now); err != nil {
			t.Error(err)
		}
	}
}

func TestNewRefuses(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	good := newFakeAM(t, realm.HS256, realm.Direct).config
	rsaKeys := newFakeAM(t, realm.RS256, realm.RSAEncryption).config
	for name, tc := range map[string]struct {
		edit    func(*clientside.AMConfig)
		setting string
	}{
		"no date":               {func(c *clientside.AMConfig) { c.Until = time.Time{} }, "until"},
		"no signing":            {func(c *clientside.AMConfig) { c.Signing = "" }, "signingKeys"},
		"no such signing":       {func(c *clientside.AMConfig) { c.Signing = "none" }, "signingKeys"},
		"no encryption":         {func(c *clientside.AMConfig) { c.Encryption = "" }, "encryption"},
		"no key":                {func(c *clientside.AMConfig) { c.SigningKeys = nil }, "signingKeys"},
		"no decryption key":     {func(c *clientside.AMConfig) { c.EncryptionKeys = nil }, "encryptionKeys"},
		"keys for nothing":      {func(c *clientside.AMConfig) { c.Encryption = realm.EncryptionNone }, "encryptionKeys"},
		"too many keys":         {func(c *clientside.AMConfig) { c.SigningKeys = slices.Repeat(c.SigningKeys, 5) }, "signingKeys"},
		"a short secret":        {func(c *clientside.AMConfig) { c.SigningKeys = [][]byte{encodeBase64([]byte("changeit"))} }, "signingKeys"},
		"a secret that is none": {func(c *clientside.AMConfig) { c.SigningKeys = [][]byte{[]byte("!")} }, "signingKeys"},
		"a key of 16 bytes":     {func(c *clientside.AMConfig) { c.EncryptionKeys = [][]byte{encodeBase64(make([]byte, 16))} }, "encryptionKeys"},
		"a wrapping key of 20": {func(c *clientside.AMConfig) {
			c.Encryption, c.EncryptionKeys = realm.AESKeyWrap, [][]byte{encodeBase64(make([]byte, 20))}
		}, "encryptionKeys"},
		"a secret for RS256":      {func(c *clientside.AMConfig) { c.Signing = realm.RS256 }, "signingKeys"},
		"an RSA key for ES256":    {func(c *clientside.AMConfig) { c.Signing, c.SigningKeys = realm.ES256, rsaKeys.SigningKeys }, "signingKeys"},
		"a private key to verify": {func(c *clientside.AMConfig) { c.Signing, c.SigningKeys = realm.RS256, rsaKeys.EncryptionKeys }, "signingKeys"},
		"a public key to decrypt": {func(c *clientside.AMConfig) {
			c.Encryption, c.EncryptionKeys = realm.RSAEncryption, rsaKeys.SigningKeys
		}, "encryptionKeys"},
		"neither": {func(c *clientside.AMConfig) {
			*c = clientside.AMConfig{Until: now, Signing: "NONE", Encryption: "NONE"}
		}, "signing"},
		"encrypted with RSA alone": {func(c *clientside.AMConfig) { *c = rsaKeys; c.Signing, c.SigningKeys = "NONE", nil }, "signing"},
	} {
		t.Run(name, func(t *testing.T) {
			c := good
			tc.edit(&c)
			_, err := clientside.NewAMReader(c)
			var wrong *clientside.AMSettingError
			if !errors.As(err, &wrong) || wrong.Setting != tc.setting {
				t.Errorf("got %v, want an error for the setting %s", err, tc.setting)
			}
		})
	}
}

func FuzzOpen(f *testing.F) {
	t := &testing.T{}
	a := newFakeAM(t, realm.HS256, realm.Direct)
	plain := newFakeAM(t, realm.HS256, realm.EncryptionNone)
	f.Add(a.token(demoClaims(), false))
	f.Add("AQIC5w." + prefix + plain.token(demoClaims(), true))
	readers := []*clientside.AMReader{a.reader(), plain.reader()}
	f.Fuzz(func(t *testing.T, text string) {
		for _, r := range readers {
			x, err := r.Open(text, now)
			if err != nil && !errors.Is(err, clientside.ErrInvalidAMToken) {
				t.Fatalf("got %v, want ErrInvalidAMToken", err)
			}
			if err == nil && (x.Principal.Username != "demo" || x.Principal.Realm != "/alpha/eu") {
				t.Fatalf("Open returned a session that no seed contains: %+v", x)
			}
		}
	})
}
