package faults_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/alerttest"
)

// symptom is how a fault shows. finding is a pattern for a line of doctor's output after "FAIL",
// in which NODE stands for the endpoint of the faulty node. Each of alerts has to fire.
type symptom struct {
	finding string
	alerts  []string
}

// silent is the symptom of a node that the leader of a working cluster does not hear.
func silent(alert string) symptom {
	return symptom{
		"nodes +silent: .*NODE.*`cerberus node`", []string{"CerberusNodeSilent", alert},
	}
}

// down is the symptom of a cluster in which no node runs.
func down() symptom {
	return symptom{"node .*NODE.*`cerberus node`.*its log", []string{"CerberusNodeDown"}}
}

func diskFull() symptom {
	return symptom{"disk .*NODE.*`df -h`", []string{"CerberusDiskLow", "CerberusNodeNotReady"}}
}

func stalled() symptom {
	return symptom{"ready .*NODE.*the disk is stalled.*`dmesg`", []string{"CerberusDiskStalled"}}
}

// monitor watches a cluster as its operator does, with doctor and the alert rules.
type monitor struct {
	t       *testing.T
	urls    []string
	home    string
	http    *http.Client
	healthy alerttest.Scrape
}

// watch waits until doctor finds nothing wrong with the cluster and no alert fires.
func watch(c *cluster) *monitor {
	c.t.Helper()
	m := &monitor{
		t: c.t, home: filepath.Join(c.t.TempDir(), "home"),
		http: &http.Client{Transport: &http.Transport{
			TLSClientConfig:   &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS13},
			DisableKeepAlives: true,
		}},
	}
	for _, n := range c.nodes {
		m.urls = append(m.urls, scheme+"://"+endpoint(n.host))
	}
	m.awaitHealth()
	return m
}

func (m *monitor) doctor() (string, error) {
	out, err := exec.CommandContext(m.t.Context(), program(m.t), "doctor", "--no-question",
		"--home", m.home, "--node", strings.Join(m.urls, ",")).Output()
	return string(out), err
}

func (m *monitor) scrape() alerttest.Scrape {
	return alerttest.Take(m.t.Context(), m.http, time.Now, m.urls...)
}

// await is eventually for attempts that take as long as doctor does with a frozen node.
func (m *monitor) await(try func() error) {
	m.t.Helper()
	late := time.After(2 * patience)
	for err := try(); err != nil; err = try() {
		select {
		case <-late:
			m.t.Fatal(err)
		case <-time.After(time.Second):
		}
	}
}

func (m *monitor) awaitHealth() {
	m.t.Helper()
	m.await(func() error {
		if out, err := m.doctor(); err != nil {
			return fmt.Errorf("doctor on a healthy cluster: %w\n%s", err, out)
		}
		m.healthy = m.scrape()
		return alerttest.Fires(m.t, m.healthy, m.healthy)
	})
}

// sees waits until a fault of a node shows with one of the symptoms.
func (m *monitor) sees(n *node, symptoms ...symptom) {
	m.t.Helper()
	m.await(func() error {
		out, failed := m.doctor()
		var errs []error
		for _, s := range symptoms {
			pattern := strings.ReplaceAll(s.finding, "NODE", regexp.QuoteMeta(endpoint(n.host)))
			line := regexp.MustCompile("(?m)^FAIL +" + pattern + ".*").FindString(out)
			err := fmt.Errorf("doctor does not fail with %q:\n%s", pattern, out)
			if line != "" && failed != nil {
				err = alerttest.Fires(m.t, m.healthy, m.scrape(), s.alerts...)
			}
			if err == nil {
				m.t.Logf("%v: %s", s.alerts, line)
				return nil
			}
			errs = append(errs, err)
		}
		return errors.Join(errs...)
	})
}

// Every blow of the other tests is named while it is in place, and the cluster is healthy after it.
// They are too short there: a node counts as silent after ten seconds.
func TestBlowsAreNamed(t *testing.T) {
	c, l := three(t)
	m := watch(c)
	for _, b := range blows() {
		t.Logf("leader %s", b.name)
		old := l.leader(c)
		b.strike(old)
		l.write(c, old)
		m.sees(old, b.symptoms...)
		b.mend(old)
		l.allReady()
		m.awaitHealth()
	}
}
