package client_test

import (
	"crypto/tls"
	"net/http"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/level"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// memberRig is a cluster whose first nodes serve the seals of its admin.
type memberRig struct {
	t       *testing.T
	cluster *hosttest.Cluster
	// author is an admin of the cluster, and store is its store.
	author  *client.Client
	store   client.Store
	members []abi.Address
	// dirs are the data directories of all nodes.
	dirs []string
}

// startMembers starts a cluster of which the first nodes are members. change may adjust the options
// of each node.
func startMembers(t *testing.T, nodes, members int, change ...func(*host.Options)) *memberRig {
	t.Helper()
	r := &memberRig{t: t, store: client.NewMemStore()}
	author := r.userBy(client.Config{Node: "http://127.0.0.1:1", Store: r.store}).Address()
	r.cluster = hosttest.StartCluster(t, time.Now, nodes, func(i int, o *host.Options) {
		o.Config.Admins = append(o.Config.Admins, author)
		if i < members {
			o.Config.SealsOf = []abi.Address{author}
		}
		r.dirs = append(r.dirs, o.Config.DataDir)
		for _, change := range change {
			change(o)
		}
	})
	for i := range members {
		r.members = append(r.members, r.cluster.Node(i).Address())
	}
	r.author = r.userBy(client.Config{Store: r.store})
	r.cluster.Await("the level of seals", func() bool {
		status, err := r.cluster.Node(nodes-1).Admin.Nodes.GetStatus(t.Context(),
			&cerberusv1.GetStatusRequest{})
		return err == nil && status.GetLevel() >= level.Seals
	})
	return r
}

// user returns a client with a new account.
func (r *memberRig) user() *client.Client { return r.userBy(client.Config{}) }

// userBy returns a client that by default names the last node, and reaches all nodes at the
// endpoints that the cluster lists.
func (r *memberRig) userBy(cfg client.Config) *client.Client {
	r.t.Helper()
	if cfg.Node == "" {
		cfg.Node = "http://" + r.cluster.Endpoint(r.cluster.Len()-1)
	}
	if cfg.Transport == nil && r.cluster != nil {
		cfg.Transport = r.transport()
	}
	cfg.AllowInsecureParams = true
	c, err := client.New(cfg)
	if err != nil {
		r.t.Fatal(err)
	}
	c.DisablePadding()
	r.t.Cleanup(func() { c.Close() })
	return c
}

// transport returns a transport that reaches the nodes at their endpoints, and nothing else.
func (r *memberRig) transport() *http.Transport {
	transport := &http.Transport{
		DialContext:     r.cluster.Connect,
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
	}
	r.t.Cleanup(transport.CloseIdleConnections)
	return transport
}
