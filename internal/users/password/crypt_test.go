package password

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"sojourn/internal/users/identity"
)

// The hashes were computed by OpenSSL and libxcrypt.
func TestCryptHashes(t *testing.T) {
	for hash, weak := range map[identity.Hash]bool{
		"$1$saltsalt$NuzA7WTAelpl95xgBGWN60":                                                                         true,
		"$apr1$saltsalt$EGVZDNN6gOqijy.tv9axG/":                                                                      true,
		"$5$saltsalt$myjXcpMpE2Ofk7fj9hqyNYSn6lmWG4Mqnjx.KIRRr4/":                                                    true,
		"{CRYPT}$6$saltsalt$hRM5XZ86KXEw9UOmjigeVqFgULtFB2sgpC9lXQDfMib3Zgw7mEiUvBJI2EplzfAqxL5Vvwp2scFtv/uamSo5z0":  true,
		"$6$rounds=12000$abc$FRKW52nxw7xmevVEUPPwDrs91DJfo1k0ZGOEDcXw2vfofOyR/pots3N.HqOLILTO18.Z9Zn.IC6YB/7EX3Kfl.": false,
		"{crypt}$y$j75$saltsaltsaltsalt$IdM6tV9hsIYZkwcNItyWCsVO1t/QVCQfi.yVSuLjuZ5":                                 false,
	} {
		wrapped, err := Wrap(t.Context(), StandardArgon2{}, hash, Params{Memory: 64, Time: 1, Threads: 1}, bytes.NewReader(make([]byte, 64)))
		if err != nil || IsWeak(hash) != weak || IsWrapped(wrapped) != weak {
			t.Fatalf("%.12s: weak %t, wrapped %t, %v", string(hash), IsWeak(hash), IsWrapped(wrapped), err)
		}
		for _, h := range []identity.Hash{hash, wrapped} {
			for secret, want := range map[identity.Secret]bool{"correct horse": true, "wrong": false, "*": false, identity.Secret(strings.Repeat("x", 1000)): false} {
				if ok, err := Verify(h, secret); err != nil || ok != want {
					t.Errorf("%.24s: Verify = %t, %v; want %t", string(h), ok, err, want)
				}
			}
		}
	}
}

func TestCryptLimits(t *testing.T) {
	digest := strings.Repeat("a", 43)
	for hash, want := range map[string]error{
		"$5$rounds=750000$salt$" + digest:    nil,
		"$5$rounds=750001$salt$" + digest:    ErrCost,
		"$5$rounds=999999999$salt$" + digest: ErrCost,
		"$5$rounds=999$salt$" + digest:       ErrHash,
		"$5$saltsaltsaltsalts$" + digest:     ErrHash,
		"$5$salt$" + digest[1:] + "!":        ErrHash,
		"$1$rounds=2000$salt$" + digest[:22]: ErrHash,
		"$y$j9T$salt$" + digest:              nil,
		"$y$jFT$salt$" + digest:              ErrCost,
		"$y$jzT$salt$" + digest:              ErrHash,
		"$5":                                 ErrHash,
	} {
		if err := Check(identity.Hash(hash)); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", hash, err, want)
		}
	}
}
