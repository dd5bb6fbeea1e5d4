package cli

import (
	"bufio"
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/config"
)

// The init wizard's questions depend on earlier answers, and it repeats a question after an invalid answer.
func TestInitWizardPrompts(t *testing.T) {
	for _, tt := range []struct {
		name, answers string
		want          map[string]string
		says          []string
	}{
		{
			"alone", "m1\n\n127.0.0.1\n127.0.0.1:9000\n\n\n",
			map[string]string{"name": "m1", "http.addr": "127.0.0.1:9000", "cookie.secure": "false", "cluster.addr": ""},
			[]string{"Data directory [data]: ", `"127.0.0.1" is not HOST:PORT`},
		},
		{
			"in a cluster", "m1\n\n\nhttps://login.example.com\n127.0.0.1:1,127.0.0.1:2,127.0.0.1:3\n127.0.0.1:2\n1\n",
			map[string]string{"cookie.secure": "true", "cluster.addr": "127.0.0.1:2", "cluster.expect": "1"},
			[]string{"Cluster address of this member, as HOST:PORT [127.0.0.1:1]: ", "bootstrap the cluster (1 to join an existing cluster) [2]: "},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			var said bytes.Buffer
			s := initWizard{
				env: command.Env{Stderr: &said}, file: filepath.Join(dir, "sojourn.yaml"),
				values: map[string]string{}, input: bufio.NewReader(strings.NewReader(tt.answers)),
			}
			if err := s.run(filepath.Join(dir, "secret")); err != nil {
				t.Fatalf("%v\n%s", err, said.String())
			}
			text, err := os.ReadFile(s.file)
			if err != nil {
				t.Fatal(err)
			}
			loaded, err := config.Load(config.Sources{File: text})
			if err != nil {
				t.Fatalf("%v\n%s", err, text)
			}
			for _, v := range loaded.Values() {
				if want, given := tt.want[v.Key]; given && v.Value != want {
					t.Errorf("%s is %q, want %q", v.Key, v.Value, want)
				}
			}
			for _, text := range tt.says {
				if !strings.Contains(said.String(), text) {
					t.Errorf("the output does not contain %q:\n%s", text, said.String())
				}
			}
		})
	}
}
