package install

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

// stranger is a user ID that the image does not define.
const stranger = 123456

// container is an unpacked image that is read-only except for its volume.
type container struct {
	root string
	v1.Config
}

func newContainer(t *testing.T) container {
	t.Helper()
	path := artifactPath(t, "sojourn-"+newVersion+"-image-*.tar")
	image, err := tarball.ImageFromPath(path, nil)
	must(t, err)
	about, err := image.ConfigFile()
	must(t, err)
	packed, err := os.Stat(path)
	must(t, err)
	if packed.Size() > 40<<20 {
		t.Errorf("the image has %d bytes, want at most 40 MiB", packed.Size())
	}
	root := t.TempDir()
	content := mutate.Extract(image)
	defer content.Close()
	unpack := exec.Command("tar", "--extract", "--preserve-permissions", "--directory", root)
	unpack.Stdin = content
	must(t, unpack.Run())
	must(t, os.Mkdir(filepath.Join(root, "proc"), 0o755)) // as every container runtime does
	mount(t, root, root, "", syscall.MS_BIND, "")
	mount(t, "", root, "", syscall.MS_REMOUNT|syscall.MS_BIND|syscall.MS_RDONLY, "")
	mount(t, "proc", filepath.Join(root, "proc"), "proc", 0, "")
	for volume := range about.Config.Volumes {
		mount(t, "tmpfs", filepath.Join(root, volume), "tmpfs", 0, "mode=0777")
	}
	return container{root, about.Config}
}

// command returns the equivalent of "docker run" with these arguments.
func (c container) command(args ...string) *exec.Cmd {
	all := slices.Concat(c.Entrypoint, args)
	return &exec.Cmd{
		Path: all[0], Args: all, Dir: "/", Env: c.Env,
		SysProcAttr: &syscall.SysProcAttr{Chroot: c.root, Credential: &syscall.Credential{Uid: stranger, Gid: stranger}},
	}
}

func (c container) run(t *testing.T, args ...string) {
	t.Helper()
	if out, err := c.command(args...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
}

// TestImage checks that the image serves logins under an arbitrary user ID, with only its volume writable.
func TestImage(t *testing.T) {
	c := newContainer(t)
	c.run(t, "keys", "new", "/data/secret")
	member := c.command(c.Cmd...)
	member.Stdout, member.Stderr = t.Output(), t.Output()
	must(t, member.Start())
	eventually(t, "the member is ready", func() (string, bool) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, serverURL(8080)+"/json/health/ready", http.NoBody)
		must(t, err)
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			return err.Error(), false
		}
		defer answer.Body.Close()
		return answer.Status, answer.StatusCode == http.StatusOK
	})
	add := c.command("users", "add", "alice", "--password-stdin")
	input, err := add.StdinPipe()
	must(t, err)
	must(t, add.Start())
	_, err = input.Write([]byte(password))
	must(t, err)
	must(t, input.Close())
	must(t, add.Wait())
	login(t, 8080)
	must(t, member.Process.Signal(syscall.SIGTERM))
	must(t, member.Wait())
}
