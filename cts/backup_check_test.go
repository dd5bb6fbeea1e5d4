package cts

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

// stocked opens a store that holds documents, users and a session, large enough for a backup of several frames.
func stocked(t *testing.T, c Config) *Store {
	t.Helper()
	s := openStore(t, c)
	long, err := json.Marshal(strings.Repeat("x", 200_000))
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range []realm.Document{
		{Kind: realm.KindRealm, Realm: realm.Root, ID: "/alpha", Body: []byte(`{}`)},
		{Kind: realm.KindTree, Realm: "/alpha", ID: "Login", Body: long},
		{Kind: realm.KindNode, Realm: "/alpha", ID: "a", Body: long},
		{Kind: realm.KindClient, Realm: "/alpha", ID: "app", Body: long},
		{Kind: realm.KindKeys, Realm: realm.Root, ID: "k", Body: long},
	} {
		if _, _, err := s.PutDocument(t.Context(), d, realm.Precondition{}); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"ann", "bob"} {
		if err := s.PutIdentity(t.Context(), identity.Identity{Realm: "/alpha", Name: name}, true); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := s.Create(t.Context(), session.CreateRequest{Session: sampleSession(1, time.Now())}); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestCheckBackupCounts(t *testing.T) {
	c := testConfig(t, t.TempDir())
	c.BackupKey, c.Release = bytes.Repeat([]byte{9}, 32), "v1.2.3"
	began := time.Now()
	var backup bytes.Buffer
	if err := stocked(t, c).Backup(t.Context(), &backup); err != nil {
		t.Fatal(err)
	}
	got, err := CheckBackup(&backup, bytes.Repeat([]byte{8}, 32), c.BackupKey)
	if err != nil {
		t.Fatal(err)
	}
	in := sampleSession(1, began).Principal.Realm
	want := map[realm.Name]RealmSummary{"/alpha": {Realm: "/alpha", Users: 2, Journeys: 1, Clients: 1, Others: 1}, realm.Root: {Realm: realm.Root}}
	counted := want[in]
	counted.Realm, counted.Sessions = in, 1
	want[in] = counted
	for _, r := range got.Realms {
		if r != want[r.Realm] {
			t.Errorf("realm summary = %+v, want %+v", r, want[r.Realm])
		}
	}
	if len(got.Realms) != len(want) || got.Release != "v1.2.3" || got.Created.Before(began) || got.LatestWrite.Before(began) || got.LatestWrite.After(got.Created) {
		t.Errorf("the backup summary has the wrong realms, release or times: %+v", got)
	}
}

// CheckBackup and Restore reject an invalid backup with the same error message.
func TestCheckBackupAndRestoreReportSameErrors(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	c := testConfig(t, t.TempDir())
	c.BackupKey = bytes.Repeat([]byte{9}, 32)
	var buffer bytes.Buffer
	s := stocked(t, c)
	if err := s.Backup(t.Context(), &buffer); err != nil {
		t.Fatal(err)
	}
	backup := buffer.Bytes()
	files := map[string][]byte{
		"empty": {}, "longer": append(bytes.Clone(backup), 0), "later": append([]byte("sojourn\x00\x02"), backup[9:]...),
	}
	at := 38 + int(binary.BigEndian.Uint32(backup[34:]))
	frames := 0
	for ; at+32 < len(backup); frames++ {
		length := 4 + int(binary.BigEndian.Uint32(backup[at:])&^(1<<31))
		files[fmt.Sprint("cut before frame ", frames)] = backup[:at]
		files[fmt.Sprint("cut in frame ", frames)] = backup[:at+length/2]
		changed := bytes.Clone(backup)
		changed[at+length/2] ^= 1
		files[fmt.Sprint("changed in frame ", frames)] = changed
		files[fmt.Sprint("without frame ", frames)] = append(bytes.Clone(backup[:at]), backup[at+length:]...)
		at += length
	}
	if frames < 4 {
		t.Fatalf("the backup has %d frames, want at least 4", frames)
	}
	for name, file := range files {
		_, checked := CheckBackup(bytes.NewReader(file), c.BackupKey)
		restored := s.Restore(t.Context(), bytes.NewReader(file), nil)
		if checked == nil || restored == nil || restored.Error() != "restore: "+checked.Error() {
			t.Errorf("%s: CheckBackup = %v, Restore = %v, want the same error from both", name, checked, restored)
		}
	}
	if _, err := CheckBackup(bytes.NewReader(backup), bytes.Repeat([]byte{8}, 32)); !errors.Is(err, ErrBackup) || !strings.Contains(err.Error(), "different cluster secret") {
		t.Errorf("CheckBackup with the wrong key = %v, want an error about a different cluster secret", err)
	}
	if _, err := CheckBackup(bytes.NewReader(backup), c.BackupKey); err != nil {
		t.Error(err)
	}
}
