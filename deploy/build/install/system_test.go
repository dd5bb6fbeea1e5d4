package install

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// system is a fresh Debian container that runs systemd. All systems of a test share one loopback network.
type system struct {
	root   string
	leader string // process id of its systemd
}

func newSystem(t *testing.T) *system {
	t.Helper()
	dir := t.TempDir()
	changes, work, root := filepath.Join(dir, "changes"), filepath.Join(dir, "work"), filepath.Join(dir, "root")
	for _, folder := range []string{changes, work, root} {
		must(t, os.Mkdir(folder, 0o755))
	}
	mount(t, "overlay", root, "overlay", 0, fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%s", filepath.Join(os.Getenv(buildDirVariable), "debian"), changes, work))

	// Each system gets its own cgroup in every available hierarchy.
	var groups []string
	for _, hierarchy := range []string{"/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified", "/sys/fs/cgroup"} {
		if _, err := os.Stat(filepath.Join(hierarchy, "cgroup.procs")); err == nil {
			groups = append(groups, filepath.Join(hierarchy, filepath.Base(os.Getenv(buildDirVariable))+"-"+t.Name()+"-"+filepath.Base(dir)))
			must(t, os.Mkdir(groups[len(groups)-1], 0o755))
		}
	}
	const boot = `for group; do echo $$ >"$group/cgroup.procs"; done
exec systemd-nspawn --quiet --directory "$ROOT" --boot --register=no --keep-unit --link-journal=no --console=pipe`
	machine := exec.Command("sh", append([]string{"-ec", boot, "sh"}, groups...)...)
	machine.Env = append(os.Environ(), "ROOT="+root)
	said := t.Output()
	machine.Stdout, machine.Stderr = said, said
	must(t, machine.Start())
	t.Cleanup(func() {
		_ = machine.Process.Signal(syscall.SIGTERM) // shuts the system down
		_ = machine.Wait()
		for _, group := range groups {
			removeGroup(t, group)
		}
	})

	s := &system{root: root}
	children := fmt.Sprintf("/proc/%d/task/%d/children", machine.Process.Pid, machine.Process.Pid)
	eventually(t, "systemd has started the system", func() (string, bool) {
		text, err := os.ReadFile(children)
		must(t, err)
		if s.leader = strings.TrimSpace(string(text)); s.leader == "" {
			return "it has no process", false
		}
		state, _ := s.try("systemctl", "is-system-running")
		return state, strings.HasPrefix(state, "running") || strings.HasPrefix(state, "degraded")
	})
	return s
}

// removeGroup removes a control group and those below it, when their processes are gone.
func removeGroup(t *testing.T, group string) {
	t.Helper()
	var all []string
	must(t, filepath.WalkDir(group, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			all = append(all, path)
		}
		return err
	}))
	for i := range all {
		must(t, os.Remove(all[len(all)-1-i]))
	}
}

// mount mounts until the test ends.
func mount(t *testing.T, source, target, kind string, flags uintptr, data string) {
	t.Helper()
	if err := syscall.Mount(source, target, kind, flags, data); err != nil {
		t.Fatalf("mount %s on %s: %v", source, target, err)
	}
	if flags&syscall.MS_REMOUNT == 0 {
		t.Cleanup(func() { must(t, syscall.Unmount(target, syscall.MNT_DETACH)) })
	}
}

// run runs a command as root in the system, requires success, and returns the output.
func (s *system) run(t *testing.T, command string, args ...string) string {
	t.Helper()
	out, err := s.try(command, args...)
	if err != nil {
		t.Fatalf("%s %v: %v\n%s", command, args, err, out)
	}
	return out
}

func (s *system) try(command string, args ...string) (string, error) {
	cmd := exec.Command("nsenter", append([]string{"--target", s.leader, "--all", "--", command}, args...)...)
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "LC_ALL=C", "DEBIAN_FRONTEND=noninteractive"}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// artifactPath returns the path of the only release artifact whose name matches pattern.
func artifactPath(t *testing.T, pattern string) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(os.Getenv(buildDirVariable), "dist", pattern))
	must(t, err)
	if len(found) != 1 {
		t.Fatalf("want exactly one artifact that matches %s, got %v", pattern, found)
	}
	return found[0]
}

// install installs the Debian package of a version.
func (s *system) install(t *testing.T, version string) {
	t.Helper()
	text, err := os.ReadFile(artifactPath(t, "sojourn_"+version+"_*.deb"))
	must(t, err)
	s.write(t, "/root/package.deb", string(text))
	s.run(t, "dpkg", "--install", "/root/package.deb")
	must(t, os.Remove(filepath.Join(s.root, "root/package.deb")))
}

func (s *system) write(t *testing.T, path, text string) {
	t.Helper()
	must(t, os.WriteFile(filepath.Join(s.root, path), []byte(text), 0o600))
}

func (s *system) read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(s.root, path))
	must(t, err)
	return string(text)
}

// eventually waits until done returns true. On a timeout, it reports the last state that done returned.
func eventually(t *testing.T, what string, done func() (string, bool)) {
	t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
		state, good := done()
		if good {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting until: %s\n%s", what, state)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
