package platforms

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// TestPods runs members with the chart's environment. Like pods, they find each other by DNS names whose IP
// addresses change whenever a pod is replaced. The test performs a rolling update as Kubernetes does.
func TestPods(t *testing.T) {
	if os.Getenv("LONG") == "" {
		t.Skip("needs root to create network namespaces; set LONG=1 to run it")
	}
	if os.Getpid() == 1 {
		testPods(t)
		return
	}
	program, err := buildBinary()
	must(t, err)
	inside := exec.Command("/proc/self/exe", "-test.run=^TestPods$", "-test.v")
	inside.Env = append(os.Environ(), binaryVariable+"="+program)
	inside.Stdout, inside.Stderr = t.Output(), t.Output()
	inside.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWNET | syscall.CLONE_NEWPID}
	must(t, inside.Run())
}

func testPods(t *testing.T) {
	n := newNetwork(t)
	for i := range n.pods {
		n.place(t, i)
	}
	for i := range n.pods {
		n.start(t, i)
	}
	n.leave(t, 0)
	for i := range slices.Backward(n.pods) { // in the order of a StatefulSet
		n.leave(t, i)
		n.stop(t, i)
		n.place(t, i)
		n.start(t, i)
	}
	n.leave(t, 0)
	for _, pod := range n.pods { // simulate a power failure
		must(t, pod.Process.Kill())
		_ = pod.Wait()
	}
	for i := range n.pods {
		n.place(t, i)
	}
	for i := range n.pods {
		n.start(t, i)
	}
	n.leave(t, 0)
	testScaling(t, n)
}

// testScaling adds four pods while the cluster is down and has no DNS records, and then removes
// them all at once, as a StatefulSet with parallel pod management does.
func testScaling(t *testing.T, n *network) {
	n.stop(t, 0, 1, 2)
	n.pods, n.addresses = make([]*exec.Cmd, 7), make([]string, 7)
	for i := 3; i < 7; i++ {
		n.place(t, i)
		n.start(t, i)
	}
	_ = n.command(3, "members", "--wait", "--timeout=10s", "--secret-shared").Run() // the pods find each other
	if out, _ := n.command(3, "users", "list", "--retry-for=3s", "--secret-shared").CombinedOutput(); !strings.Contains(string(out), "gave up") {
		t.Fatalf("the new pods must stay unavailable instead of bootstrapping a second cluster:\n%s", out)
	}
	for i := range 3 {
		n.place(t, i)
		n.start(t, i)
	}
	n.leave(t, 6)
	n.stop(t, 3, 4, 5, 6)
	n.stop(t, 2) // the quorum must survive the next restart
	if out, err := n.command(0, "users", "list", "--retry-for=10s", "--secret-shared").CombinedOutput(); err != nil {
		t.Fatalf("after scaling down: %v\n%s", err, out)
	}
}

// stop sends SIGTERM to all the given pods and waits until they have exited.
func (n *network) stop(t *testing.T, pods ...int) {
	t.Helper()
	for _, i := range pods {
		must(t, n.pods[i].Process.Signal(syscall.SIGTERM))
	}
	for _, i := range pods {
		must(t, n.pods[i].Wait())
	}
}

// network has a network namespace for each pod, and the DNS names that Kubernetes would assign.
type network struct {
	dir       string
	made      objects
	pods      []*exec.Cmd
	addresses []string
	given     int // the number of IP addresses assigned so far
}

func newNetwork(t *testing.T) *network {
	t.Helper()
	n := &network{dir: t.TempDir(), made: render(t, fakeKubernetes{}, nil), pods: make([]*exec.Cmd, 3), addresses: make([]string, 3)}
	must(t, syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""))
	must(t, syscall.Mount("proc", "/proc", "proc", 0, ""))
	must(t, syscall.Mount("tmpfs", "/run", "tmpfs", 0, ""))
	must(t, os.WriteFile(n.file("hosts"), nil, 0o644))
	must(t, syscall.Mount(n.file("hosts"), "/etc/hosts", "", syscall.MS_BIND, ""))
	run(t, "ip link add pods type bridge")
	run(t, "ip addr add 10.77.0.254/24 dev pods")
	run(t, "ip link set pods up")
	run(t, os.Getenv(binaryVariable)+" keys new "+n.file("secret"))
	return n
}

func (n *network) file(name string) string { return filepath.Join(n.dir, name) }

// place gives a pod a new network namespace, with an IP address that has not been used before.
func (n *network) place(t *testing.T, i int) {
	t.Helper()
	n.given++
	host := fmt.Sprint("host", n.given)
	n.addresses[i] = fmt.Sprint("10.77.0.", n.given)
	run(t, "ip netns add "+host)
	run(t, fmt.Sprintf("ip link add %s type veth peer name eth0 netns %s", host, host))
	run(t, fmt.Sprintf("ip link set %s master pods up", host))
	run(t, fmt.Sprintf("ip -n %s addr add %s/24 dev eth0", host, n.addresses[i]))
	run(t, fmt.Sprintf("ip -n %s link set eth0 up", host))
	run(t, fmt.Sprintf("ip -n %s link set lo up", host))

	all, _, _ := strings.Cut(environment(n.made, "")["SOJOURN_CLUSTER_JOIN"], ":")
	var names strings.Builder
	for i, address := range n.addresses {
		if address != "" {
			fmt.Fprintf(&names, "%s login-%d.%s\n%s %s\n", address, i, all, address, all)
		}
	}
	must(t, os.WriteFile(n.file("hosts"), []byte(names.String()), 0o644))
}

// command returns a command that runs the binary in a pod, with the environment of its container.
func (n *network) command(i int, args ...string) *exec.Cmd {
	host := "host" + strings.TrimPrefix(n.addresses[i], "10.77.0.")
	cmd := exec.Command("ip", append([]string{"netns", "exec", host, os.Getenv(binaryVariable)}, args...)...)
	name := fmt.Sprint("login-", i)
	container := environment(n.made, name)
	container["SOJOURN_SECRET_FILE"], container["SOJOURN_DATA"] = n.file("secret"), n.file(name)
	for _, key := range slices.Sorted(maps.Keys(container)) {
		cmd.Env = append(cmd.Env, key+"="+container[key])
	}
	return cmd
}

func (n *network) start(t *testing.T, i int) {
	t.Helper()
	n.pods[i] = n.command(i, "serve")
	n.pods[i].Stderr = t.Output()
	must(t, n.pods[i].Start())
}

// leave runs the preStop hook in a pod, and requires that it lists all members as alive.
func (n *network) leave(t *testing.T, i int) {
	t.Helper()
	hook := n.made.members.Spec.Template.Spec.Containers[0].Lifecycle.PreStop.Exec.Command
	out, err := n.command(i, hook[1:]...).CombinedOutput()
	if err != nil || strings.Count(string(out), " alive ") != len(n.pods) {
		t.Fatalf("%v: %v\n%s", hook, err, out)
	}
}

func run(t *testing.T, line string) {
	t.Helper()
	command := strings.Fields(line)
	if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", line, err, out)
	}
}
