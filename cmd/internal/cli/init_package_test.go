package cli

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/cmd/internal/cli/command"
)

func TestInitReplacesOnlyAnUnusedPackageConfiguration(t *testing.T) {
	packaged, err := os.ReadFile("../../../deploy/system/sojourn.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct{ added, dataDir, wantErr string }{
		"unused":  {dataDir: "."},
		"edited":  {dataDir: ".", added: "log: {level: debug}\n", wantErr: "was changed"},
		"started": {dataDir: "store", wantErr: "already stored data"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			p := packagePaths{config: filepath.Join(dir, "c.yaml"), secret: filepath.Join(dir, "secret"), data: filepath.Join(dir, "data"), audit: filepath.Join(dir, "log")}
			installed := installedPackage()
			before := strings.NewReplacer(installed.secret, p.secret, installed.data, p.data, installed.audit, p.audit).Replace(string(packaged)) + tt.added
			if err := errors.Join(os.WriteFile(p.config, []byte(before), 0o600), os.MkdirAll(filepath.Join(p.data, tt.dataDir), 0o700)); err != nil {
				t.Fatal(err)
			}
			w := initWizard{env: command.Env{Stderr: io.Discard}, values: map[string]string{}}
			err := w.runForPackage(p)
			after, _ := os.ReadFile(p.config)
			if tt.wantErr == "" && (err != nil || !strings.Contains(string(after), "enabled: true") || !strings.Contains(string(after), p.audit)) {
				t.Errorf("error %v, and the file is:\n%s", err, after)
			}
			if tt.wantErr != "" && (err == nil || !strings.Contains(err.Error(), tt.wantErr) || string(after) != before) {
				t.Errorf("error %v, want %q and an unchanged file:\n%s", err, tt.wantErr, after)
			}
		})
	}
}
