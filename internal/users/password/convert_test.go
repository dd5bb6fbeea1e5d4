package password

import (
	"errors"
	"strings"
	"testing"

	"sojourn/internal/users/identity"
)

// foreign has hashes as other systems write them: made by Django 3.2, passlib 1.7,
// Werkzeug 2.2 and libxcrypt, taken from the references of Spring Security and the
// tests of ASP.NET Core, or made by the functions that Django 4 and Spring call.
func foreign() map[string]vector {
	return map[string]vector{
		"Django PBKDF2":           {"pbkdf2_sha256$1000$seasalt12345$Z+nnHCjHo1EcXJHpSbmoQLbOnqBar149Gl7nrWbhwYw=", ascii},
		"Django PBKDF2 SHA-1":     {"pbkdf2_sha1$1000$seasalt12345$IIBWRwLWNOHN3cksOPvnmW+8wFs=", ascii},
		"Django bcrypt":           {"bcrypt$$2b$04$Hy8tqjWyjGRixqX0iY6j5O8rhK0LrNn5Nmqtd96fA5xxTC1L0ue1G", ascii},
		"Django argon2":           {"argon2$argon2id$v=19$m=64,t=1,p=1$c29tZXNhbHQwMTIz$aT6A/yHGvRfIFC8zAbsla8fC0mnDvwzqy9gd7lrdNLQ", ascii},
		"Django scrypt":           {"scrypt$1024$seasalt12345$8$1$C6UUU6s2/8y7q4Le8Z+GnnfZP8XxJOxl3+qyW2zxql51E9WWySP19rbx70qjK2Rzqiu1mr+Y7nNrvMtu+0BgXQ==", ascii},
		"passlib, OpenLDAP SHA-1": {"{PBKDF2}1000$./9zYWx0NTY3OA$PmEMERIXkFzYZTpl7II.PURef.M", ascii},
		"passlib, OpenLDAP 256":   {"{PBKDF2-SHA256}1000$./9zYWx0NTY3OA$nbA8e8TYDiIlEJdz5lkcEcWwiKNiCmpE4qyWUGIaIts", ascii},
		"passlib, OpenLDAP 512":   {"{PBKDF2-SHA512}1000$./9zYWx0NTY3OA$vChQFrX/6gYTwEMmpzcTk7NmlXD.brWT4LuDsvyLUUN2IhchBfmmydr0vcpnK2A57UUDBxYstck/gVeibzrgsg", ascii},
		"crypt bcrypt":            {"{CRYPT}$2b$04$5X0y2anByCyLEsBLdUeELugOCrqWXQtAt/aCSMIY0C3ecFrvkXrte", ascii},
		"Atlassian":               {"{PKCS5S2}a40RAuBc690bY0yJcW4NwVbD3mxab+4+MiADT+3Oxbq3krOsDlkr038bo6oSHOF+", ascii},
		"Werkzeug":                {"pbkdf2:sha256:1000$yJfhFMvkCgkdgmjj$4e45e7ea86389e77b80fc512115f7cce34871ebd6f505c4079e96157371b989e", ascii},
		"Werkzeug SHA-1":          {"pbkdf2:sha1:1000$yQenaMR90v9g03ET$6956af8be57a289de2bfcea5441723867ec70fbc", ascii},
		"Werkzeug SHA-512":        {"pbkdf2:sha512:1000$psyhYE72rhHCmQRD$e2c116e6c555495df8193dceb99df84f04726756bf4c4d7bc2f611430d74e3f9aeae31a7d8b7c2760a79d90c7be6e962542cb1cb039c27a48ec95ebfb9838e43", ascii},
		"Werkzeug scrypt":         {"scrypt:1024:8:1$seasalt12345$0ba51453ab36ffccbbab82def19f869e77d93fc5f124ec65dfeab25b6cf1aa5e7513d596c923f5f6b6f1ef4aa32b6473aa2bb59abf98ee736bbccb6efb40605d", ascii},
		"Spring bcrypt":           {"{bcrypt}$2a$10$dXJ3SW6G7P50lGmMkkmwe.20cQQubK3.HZWzG3YB1tlRy.fqvM/BG", "password"},
		"Spring PBKDF2":           {"{pbkdf2}5d923b44a6d129f3ddf3e3c8d29412723dcbde72445e8ef6bf3b508fbf17fa4ed4d6b99ca763d8dc", "password"},
		"Spring PBKDF2, 5.8":      {"{pbkdf2@SpringSecurity_v5_8}000102030405060708090a0b0c0d0e0f714eb4e46d526b82298560f1af99f32b59323cf07d3a1978bf45ba35d7c39861", ascii},
		"Spring scrypt":           {"{scrypt}$e0801$8bWJaSu2IKSn9Z9kM+TPXfOc/9bdYSrN1oD9qfVThWEwdRTnO7re7Ei+fUZRJ68k9lTyuTeUp4of4g24hHnazw==$OAOec05+bXxvuu/1qZ6NUR+xQYvYv7BeL1QxwRpY5Pc=", "password"},
		"Spring argon2":           {"{argon2@SpringSecurity_v5_8}$argon2id$v=19$m=64,t=1,p=1$c29tZXNhbHQwMTIz$aT6A/yHGvRfIFC8zAbsla8fC0mnDvwzqy9gd7lrdNLQ", ascii},
		"ASP.NET":                 {"AQAAAAEAACcQAAAAEAABAgMEBQYHCAkKCwwNDg+yWU7rLgUwPZb1Itsmra7cbxw2EFpwpVFIEtP+JIuUEw==", "my password"},
		"ASP.NET SHA-512":         {"AQAAAAIAAAPoAAAAEAABAgMEBQYHCAkKCwwNDg9enHTtaNXHi8Ii+uYFGPy46hVW0aomq1S/YnluGLNJCw==", ascii},
		"ASP.NET before Core":     {"AAABAgMEBQYHCAkKCwwNDg+ukCEMDf0yyQ29NYubggHIVY0sdEUfdyeM+E1LtH1uJg==", "my password"},
		"OpenLDAP's default":      {"{SSHA}awc/Cj0kafyFd5d8fGn07xoHBJJzYWx0c2FsdA==", ascii},
		"salt of four bytes":      {"{ssha}LhKrkM9Fy+zlstjdD7Kv2s6QvhBzYWx0", ascii},
		"SHA":                     {"{SHA}L55TUjtiq8FBorTWAZ0jy6g129A=", ascii},
		"MD5":                     {"{MD5}PLTnMmMfR+brlh80VUt83g==", ascii},
		"SMD5":                    {"{SMD5}Z/zaJ2M7Khrn3AWg16utq3NhbHRzYWx0", ascii},
		"SSHA256":                 {"{SSHA256}YflVcOMs6k7tbGkQbQNVn6/ehAnUAVltiLPKHBWGi2tzYWx0c2FsdA==", ascii},
		"SSHA512":                 {"{SSHA512}50rsRNBf8j3I5xE+QwaHdFyMhOzITssZ8BB3UxwQ+SI1JKygYm6ZeRYTDuUyFZIIqDonoTuXwB0Z/MAPhgQCFHNhbHRzYWx0", ascii},
		"SHA384":                  {"{SHA384}ArIKby67E2Cppg9M+QhXNj7UGcAisSFWfOX5HG45Zk+3j9YCNMSli1v8cUWumDKS", ascii},
		"PHC PBKDF2":              {"$pbkdf2-sha256$i=1000,l=32$MDEyMzQ1Njc4OWFiY2RlZg$cBg8D2DungRB9k76szThf5ehfyBz991ay6PT8Srwk4M", ascii},
		"PHC PBKDF2 SHA-512":      {"$pbkdf2-sha512$i=1000$MDEyMzQ1Njc4OWFiY2RlZg$OM0FAoIqCVK1sWtxDiffVlBejtLa+ks4TP71JiecwuSZCG8iLbnlIEPOMoVX+i2B2wkSxjQ8CRGR9OkNGuIPMQ", ascii},
		"padded argon2":           {"$argon2id$v=19$m=64,t=1,p=1$c29tZXNhbHQwMTIz$aT6A/yHGvRfIFC8zAbsla8fC0mnDvwzqy9gd7lrdNLQ=", ascii},
		"argon2 for URLs":         {"$argon2id$v=19$m=64,t=1,p=1$c29tZXNhbHQwMTIz$aT6A_yHGvRfIFC8zAbsla8fC0mnDvwzqy9gd7lrdNLQ", ascii},
		"padded scrypt":           {"$scrypt$ln=10,r=8,p=1$MDEyMzQ1Njc4OWFiY2RlZg==$6g3umF+uVrJsObaTZhIbbTlgrvOEFcCItdwSjtPF67M=", ascii},
		"DS without padding":      {"{PBKDF2}1000:wQoBU7GXMNo2CJC+raijrf6key5zYWx0c2FsdA", ascii},
		"crypt_blowfish's error":  {"$2x$04$CCCCCCCCCCCCCCCCCCCCC.IaTUpmLW5ojUlxKaAeEcIttxcJs5Uqi", letters},
		"the same, long":          {"$2x$04$CCCCCCCCCCCCCCCCCCCCC.SNX71hLYJWo4wEU4B5x3NGahLc/PzuK", identity.Secret(strings.Repeat("ä", 40))},
		"the same, ASCII":         {"$2x$04$CCCCCCCCCCCCCCCCCCCCC..o66Ba.o65rt06KXeSpKWfObOB7QJIe", ascii},
	}
}

func TestForeignHashes(t *testing.T) {
	for name, v := range foreign() {
		t.Run(name, func(t *testing.T) {
			stored, err := Canonical(v.hash)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := parseCanonical(string(stored)); err != nil {
				t.Errorf("stored as what is translated again: %v", err)
			}
			for _, h := range []identity.Hash{v.hash, stored} {
				if ok, err := Verify(h, v.password); err != nil || !ok {
					t.Errorf("right password: %t, %v", ok, err)
				}
			}
			if ok, err := Verify(stored, v.password+"x"); len(v.password) < 72 && (err != nil || ok) {
				t.Errorf("wrong password: %t, %v", ok, err)
			}
		})
	}
}

// TestWrap: a hash without a work factor gets one, and matches the same password.
func TestWrap(t *testing.T) {
	params := Params{Memory: 64, Time: 1, Threads: 1}
	weak := 0
	for name, v := range foreign() {
		h, err := Canonical(v.hash)
		if err != nil {
			t.Fatal(err)
		}
		stored, err := Wrap(t.Context(), StandardArgon2{}, h, params, strings.NewReader("0123456789abcdef"))
		if err != nil || IsWeak(h) != (stored != h) || IsWeak(h) != IsWrapped(stored) || IsWeak(stored) {
			t.Fatalf("%s: %v, or a weak one is stored as it is", name, err)
		}
		if !IsWeak(h) {
			continue
		}
		weak++
		if strings.Contains(string(stored), string(h[len(h)-12:])) || !NeedsRehash(stored, params) {
			t.Errorf("%s: the hash is still to be read, or is not renewed", name)
		}
		if again, err := Canonical(stored); again != stored || err != nil {
			t.Errorf("%s: read again: %v", name, err)
		}
		for secret, want := range map[identity.Secret]bool{v.password: true, v.password + "x": false} {
			if ok, err := Verify(stored, secret); ok != want || err != nil {
				t.Errorf("%s: Verify = %t, %v; want %t", name, ok, err, want)
			}
		}
	}
	if weak < 15 {
		t.Errorf("%d weak hashes", weak)
	}
}

// TestOwnHashesStay: other systems read them as long as they are what these wrote.
func TestOwnHashesStay(t *testing.T) {
	for name, v := range vectors() {
		if stored, err := Canonical(v.hash); err != nil || stored != v.hash {
			t.Errorf("%s: %v, or stored as another text", name, err)
		}
	}
}

// TestRefusedByName has kinds that cannot be verified. No text has anything of a hash, or
// of a password that stands in the place of one.
func TestRefusedByName(t *testing.T) {
	for hash, says := range map[identity.Hash]string{
		"{SSHA}W6ph5Mm5Pz8GgiULbPgzG37mj9":         "{SSHA}",
		"{CRYPT}$6$salt$abcdefgh":                  "sha512crypt",
		"$6$salt$abcdefgh":                         "sha512crypt",
		"$1$salt$abcdefgh":                         "md5crypt",
		"$y$j9T$salt$abcdefgh":                     "$y$j",
		"$P$BabcdefghabcdefghabcdefghR.":           "phpass",
		"$argon2d$v=19$m=64,t=1,p=1$abcd$abcdefgh": "argon2d",
		"md5$salt$abcdefgh":                        "Django's md5",
		"bcrypt_sha256$$2b$04$TEHiycByEZK8boIycHIGae9UQmoWRh/BYaMkMSqybP0UIT8ZlW4Ku":         "SHA-256 digest",
		"$bcrypt-sha256$v=2,t=2b,r=4$ltnXoNzQ8ksGmNJ/UjLiJu$CN9jSFl3T7DuKmIybxjITjI8HeBKfUu": "SHA-256 digest",
		"{noop}abcdefgh":              "plaintext passwords",
		"{sha256}abcdefgh":            "{SHA256}",
		"{SHA-256}{abcdefgh}abcdefgh": "{SHA-256}",
		"abcdefgh":                    "plaintext passwords",
		"$abcdefgh$1":                 "unknown scheme",
		"{abcdefgh}1":                 "unknown scheme",
		"abcdefgh$1$2":                "plaintext passwords",
		"AQAAAAEAACcQAAAA/////wABAgMEBQYHCAkKCwwNDg8=": "plaintext passwords",
	} {
		err := Check(hash)
		if !errors.Is(err, ErrHash) || !strings.Contains(err.Error(), says) || strings.Contains(err.Error(), "abcdefgh") {
			t.Errorf("%.12s…: %v, want %q", string(hash), err, says)
		}
	}
}
