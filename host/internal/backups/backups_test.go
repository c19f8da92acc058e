package backups_test

import (
	"context"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/internal/backups"
	"github.com/cerberus-host/cerberus/raftstore"
)

// nodeBackup returns the first scheduled backup of a real node.
func nodeBackup(t *testing.T) []byte {
	dir := filepath.Join(t.TempDir(), "new")
	hosttest.Start(t, time.Now, func(o *host.Options) { o.Config.BackupTo = dir })
	var names []string
	hosttest.Await(t, "a backup", func() bool {
		names, _ = filepath.Glob(filepath.Join(dir, "cerberus-*-0x*-000001-*Z.backup"))
		return len(names) == 1
	})
	data, err := os.ReadFile(names[0])
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// faultyStore damages the files that it writes while damage is set.
type faultyStore struct {
	backups.Dir

	damage bool
}

func (s *faultyStore) Put(ctx context.Context, name string, data []byte) error {
	if s.damage {
		data = append(slices.Clone(data), 0)
	}
	return s.Dir.Put(ctx, name, data)
}

type fixture struct {
	*testing.T

	store *faultyStore
	data  []byte
	now   time.Time
	s     *backups.Schedule
}

func newFixture(t *testing.T, data []byte) *fixture {
	f := &fixture{
		T: t, data: data, now: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC),
		store: &faultyStore{Dir: backups.Dir{Path: t.TempDir(), Temporary: ".partial"}},
	}
	f.restart()
	return f
}

func (f *fixture) restart() {
	f.s = backups.New(backups.Config{
		Store: f.store, Interval: time.Hour, Keep: 2, Now: func() time.Time { return f.now },
		Log: slog.New(slog.DiscardHandler),
		Backup: func(_ context.Context, w io.Writer) (raftstore.Backup, error) {
			_, err := w.Write(f.data)
			return raftstore.Backup{}, err
		},
	})
}

// after advances the clock, runs the schedule, and checks its outcome and the stored numbers.
func (f *fixture) after(d time.Duration, fails bool, want string) {
	f.Helper()
	f.now = f.now.Add(d)
	if err := f.s.Step(f.Context(), "a-"); (err != nil) != fails {
		f.Errorf("error %v, want one: %t", err, fails)
	}
	names, _ := filepath.Glob(filepath.Join(f.store.Path, "a-*.backup"))
	for i, name := range names {
		names[i] = strings.TrimLeft(strings.Split(filepath.Base(name), "-")[1], "0")
	}
	if got := strings.Join(names, " "); got != want {
		f.Errorf("backups %q, want %q", got, want)
	}
}

func (f *fixture) succeeded(ago time.Duration) {
	f.Helper()
	if got := f.now.Sub(time.Unix(f.s.LastSuccess(), 0)); got != ago {
		f.Errorf("the last success was %s ago, want %s", got, ago)
	}
}

func TestSchedule(t *testing.T) {
	data := nodeBackup(t)
	t.Run("retention", func(t *testing.T) {
		f := newFixture(t, data)
		foreign := []string{"b-000001-20200101T000000Z.backup", "a-000001-20200101T000000Z.backup.keep"}
		for _, name := range append(foreign, ".partial") {
			os.WriteFile(filepath.Join(f.store.Path, name), nil, 0o600)
		}
		f.after(0, false, "1")
		f.after(59*time.Minute, false, "1")
		f.after(time.Minute, false, "1 2")
		f.after(time.Hour, false, "2 3")
		f.succeeded(0)
		for _, name := range foreign {
			if _, err := os.Stat(filepath.Join(f.store.Path, name)); err != nil {
				t.Error(err)
			}
		}
	})
	t.Run("restart", func(t *testing.T) {
		f := newFixture(t, data)
		f.after(0, false, "1")
		f.restart()
		f.after(time.Minute, false, "1")
		f.succeeded(time.Minute)
		os.Truncate(filepath.Join(f.store.Path, "a-000001-20300101T000000Z.backup"), 10)
		f.restart()
		f.after(time.Minute, false, "1 2")
	})
	t.Run("wrong clock", func(t *testing.T) {
		f := newFixture(t, data)
		f.after(20000*time.Hour, false, "1")
		f.after(-20000*time.Hour, false, "1 2")
		f.after(time.Hour, false, "2 3")
	})
	t.Run("bad backups replace none", func(t *testing.T) {
		f := newFixture(t, data)
		f.after(0, false, "1")
		f.after(time.Hour, false, "1 2")
		f.store.damage = true
		f.after(time.Hour, true, "1 2")
		f.store.damage, f.data = false, data[:len(data)-1]
		f.after(time.Hour, true, "1 2")
		f.succeeded(2 * time.Hour)
	})
}
