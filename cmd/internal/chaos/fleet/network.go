package fleet

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"
)

// network connects the members to each other and to this process, either over loopback or through
// network namespaces.
type network interface {
	// ensureHost sets up networking for member i if necessary, and returns its IP address. Repeated
	// calls return the same address.
	ensureHost(ctx context.Context, i int) (string, error)
	// ownHost returns the IP address at which the members reach this process.
	ownHost() string
	// command returns a command that runs binary in the network of member i. The command's PID is
	// that of binary, not of a wrapper.
	command(i int, binary string, args []string) *exec.Cmd
	dropPackets(ctx context.Context, from, to int) error
	heal(ctx context.Context) error
	close() error
}

type loopback struct{}

func (loopback) ensureHost(context.Context, int) (string, error) { return "127.0.0.1", nil }

func (loopback) ownHost() string { return "127.0.0.1" }

func (loopback) command(_ int, binary string, args []string) *exec.Cmd {
	return exec.Command(binary, args...) //nolint:gosec,noctx // the operator chooses the binary, and Fleet.Close kills it
}

var errLoopback = errors.New("fleet: members on loopback cannot be partitioned; use network namespaces")

func (loopback) dropPackets(context.Context, int, int) error { return errLoopback }
func (loopback) heal(context.Context) error                  { return nil }
func (loopback) close() error                                { return nil }

// namespaces is a network that gives each member a Linux network namespace with one interface. The
// interfaces share a bridge on which this process has an address too. All names include a random
// ID, to avoid collisions with other fleets.
type namespaces struct {
	id           string // random; part of all namespace and interface names
	subnet       string // IP address prefix, such as "198.18.7."
	bridge       string // name of the bridge; empty until it is created
	created      []string
	links        []string // host-side ends of the members' veth pairs
	blockedPairs [][2]int
}

// Settings for the interface inside each namespace. Interfaces on the host are named "sj" plus the
// fleet's ID and a suffix, within Linux's limit of 15 characters.
const (
	memberInterface = "eth0"
	blackholeMAC    = "02:00:5e:00:53:01" // locally administered address that no interface uses
)

// ipTimeout limits one run of the ip command, which normally takes milliseconds.
const ipTimeout = 10 * time.Second

// newNamespaces creates a Linux network bridge on a free subnet, to connect the members' network
// namespaces. It returns a non-nil value even with an error, so that the caller can clean up with
// close.
func newNamespaces(ctx context.Context) (*namespaces, error) {
	var random [3]byte
	_, _ = rand.Read(random[:]) // crypto/rand.Read never fails
	n := &namespaces{id: hex.EncodeToString(random[:])}
	if os.Geteuid() != 0 {
		return n, errors.New("fleet: network namespaces require root")
	}
	var err error
	if n.subnet, err = findFreeSubnet(); err != nil {
		return n, err
	}
	bridge := "sj" + n.id + "b"
	if err := runIP(ctx, "link", "add", bridge, "type", "bridge"); err != nil {
		return n, err
	}
	n.bridge = bridge
	return n, errors.Join(
		runIP(ctx, "addr", "add", n.ownHost()+"/24", "dev", bridge),
		runIP(ctx, "link", "set", bridge, "up"),
	)
}

// findFreeSubnet returns the prefix of a /24 network that no local interface uses, from the range
// reserved for benchmarking (RFC 2544).
func findFreeSubnet() (string, error) {
	inUse, err := net.InterfaceAddrs()
	if err != nil {
		return "", fmt.Errorf("fleet: %w", err)
	}
	var random [1]byte
	_, _ = rand.Read(random[:]) // crypto/rand.Read never fails
	for i := range 256 {
		prefix := fmt.Sprintf("198.18.%d.", (int(random[0])+i)%256)
		if !slices.ContainsFunc(inUse, func(a net.Addr) bool { return strings.HasPrefix(a.String(), prefix) }) {
			return prefix, nil
		}
	}
	return "", errors.New("fleet: all networks of 198.18.0.0/16 are in use")
}

// firstHostOctet is the last octet of the first member's IP address.
const firstHostOctet = 10

func (n *namespaces) ownHost() string   { return n.subnet + "1" }
func (n *namespaces) addr(i int) string { return n.subnet + strconv.Itoa(firstHostOctet+i) }
func (n *namespaces) name(i int) string { return fmt.Sprintf("sojourn-%s-%d", n.id, i) }

// ensureHost creates the namespace of member i and connects it to the bridge, unless it exists
// already. It returns the member's IP address.
func (n *namespaces) ensureHost(ctx context.Context, i int) (string, error) {
	name := n.name(i)
	if slices.Contains(n.created, name) {
		return n.addr(i), nil
	}
	if err := runIP(ctx, "netns", "add", name); err != nil {
		return "", err
	}
	n.created = append(n.created, name)
	hostLink := fmt.Sprintf("sj%sv%d", n.id, i)
	if err := runIP(ctx, "link", "add", hostLink, "type", "veth", "peer", "name", memberInterface, "netns", name); err != nil {
		return "", err
	}
	n.links = append(n.links, hostLink)
	for _, args := range [][]string{
		{"link", "set", hostLink, "master", n.bridge, "up"},
		{"-n", name, "addr", "add", n.addr(i) + "/24", "dev", memberInterface},
		{"-n", name, "link", "set", memberInterface, "up"},
		{"-n", name, "link", "set", "lo", "up"},
	} {
		if err := runIP(ctx, args...); err != nil {
			return "", err
		}
	}
	return n.addr(i), nil
}

// command returns a command that runs binary in the namespace of member i. "ip netns exec" replaces
// itself with binary, so signals reach the member directly.
func (n *namespaces) command(i int, binary string, args []string) *exec.Cmd {
	return exec.Command("ip", append([]string{"netns", "exec", n.name(i), binary}, args...)...) //nolint:gosec,noctx // the operator chooses the binary, and Fleet.Close kills it
}

// dropPackets drops all packets from one member to another, by mapping the receiver's IP address to
// blackholeMAC in the sender's neighbor table.
func (n *namespaces) dropPackets(ctx context.Context, from, to int) error {
	if slices.Contains(n.blockedPairs, [2]int{from, to}) {
		return nil
	}
	if err := runIP(ctx, "-n", n.name(from), "neigh", "replace", n.addr(to), "lladdr", blackholeMAC, "dev", memberInterface, "nud", "permanent"); err != nil {
		return err
	}
	n.blockedPairs = append(n.blockedPairs, [2]int{from, to})
	return nil
}

// heal ends all partitions by deleting the neighbor table entries that dropPackets added.
func (n *namespaces) heal(ctx context.Context) error {
	var errs []error
	for _, c := range n.blockedPairs {
		errs = append(errs, runIP(ctx, "-n", n.name(c[0]), "neigh", "del", n.addr(c[1]), "dev", memberInterface))
	}
	n.blockedPairs = nil
	return errors.Join(errs...)
}

// close removes the interfaces, the namespaces and the bridge. It deletes the interfaces
// explicitly, because the kernel removes a deleted namespace's interfaces only after a delay.
func (n *namespaces) close() error {
	ctx := context.Background() // runIP applies a timeout to each command
	var errs []error
	for _, link := range n.links {
		errs = append(errs, runIP(ctx, "link", "del", link))
	}
	for _, name := range n.created {
		errs = append(errs, runIP(ctx, "netns", "del", name))
	}
	if n.bridge != "" {
		errs = append(errs, runIP(ctx, "link", "del", n.bridge))
	}
	n.links, n.created, n.bridge = nil, nil, ""
	return errors.Join(errs...)
}

func runIP(ctx context.Context, args ...string) error {
	ctx, cancel := context.WithTimeout(ctx, ipTimeout)
	defer cancel()
	return runCommand(ctx, "ip", args...)
}

func runCommand(ctx context.Context, name string, args ...string) error {
	if out, err := exec.CommandContext(ctx, name, args...).CombinedOutput(); err != nil { //nolint:gosec // the arguments come from this package, not from user input
		return fmt.Errorf("fleet: %s %s: %w: %s", name, strings.Join(args, " "), err, strings.TrimSpace(string(out)))
	}
	return nil
}
