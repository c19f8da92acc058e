// Package backups saves backups of the replicated state on a schedule.
//
// Each node keeps a series of its own, so the schedule needs no leader and no log entry. The store
// is the only record of a series: file names carry a sequence number, which decides retention, and
// the time, which decides when the next backup is due. A wrong clock therefore cannot make the
// newest backup look like the oldest.
package backups

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/raftstore"
)

const (
	// pollInterval is how often the clock is compared with the schedule.
	pollInterval = time.Second
	// retryDelay is the wait after a failure.
	retryDelay = time.Minute
	// attemptTimeout bounds one backup, including its verification and the deletion of old ones.
	attemptTimeout = 10 * time.Minute

	timeLayout = "20060102T150405Z"
	extension  = ".backup"
)

var errDiffers = errors.New("the stored file differs from the data that was written")

// Store is a flat set of named files.
type Store interface {
	// Put stores a file durably. A file that is incomplete must not appear under the name.
	Put(ctx context.Context, name string, data []byte) error
	Open(ctx context.Context, name string) (io.ReadCloser, error)
	// List returns the names that start with prefix.
	List(ctx context.Context, prefix string) ([]string, error)
	Delete(ctx context.Context, name string) error
}

// Config configures a [Schedule]. All fields are required.
type Config struct {
	Store Store
	// Backup writes a backup of the current state.
	Backup   func(ctx context.Context, w io.Writer) (raftstore.Backup, error)
	Interval time.Duration
	// Keep is the number of backups to retain, at least 1.
	Keep int
	Now  func() time.Time
	Log  *slog.Logger
}

// Schedule saves one series of backups. Its methods are safe for concurrent use.
type Schedule struct {
	cfg Config
	// last is the time of the newest verified backup, in Unix seconds.
	last     atomic.Int64
	failures atomic.Int64
	failing  atomic.Bool
}

// New returns a schedule, which does nothing before [Schedule.Run].
func New(cfg Config) *Schedule { return &Schedule{cfg: cfg} }

// LastSuccess returns the time of the newest verified backup in Unix seconds, or 0.
func (s *Schedule) LastSuccess() int64 { return s.last.Load() }

// Failures returns the number of failed attempts.
func (s *Schedule) Failures() int64 { return s.failures.Load() }

// Failing reports whether the latest attempt failed.
func (s *Schedule) Failing() bool { return s.failing.Load() }

// Run saves backups whose names start with prefix until ctx ends. It touches no other files.
func (s *Schedule) Run(ctx context.Context, prefix string) {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for {
		if s.due() {
			err := s.step(ctx, prefix)
			if s.failing.Store(err != nil); err != nil && ctx.Err() == nil {
				s.failures.Add(1)
				s.cfg.Log.ErrorContext(ctx, "the scheduled backup failed", "error", err)
				tick.Reset(retryDelay)
			} else {
				tick.Reset(pollInterval)
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// due reports whether the newest backup is too old, or lies in the future of a corrected clock.
func (s *Schedule) due() bool {
	return s.cfg.Now().Sub(time.Unix(s.last.Load(), 0)).Abs() >= s.cfg.Interval
}

// step saves a backup if one is due, and then deletes the oldest ones.
func (s *Schedule) step(ctx context.Context, prefix string) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	series, err := s.list(ctx, prefix)
	if err != nil {
		return err
	}
	next := file{number: 1}
	if len(series) > 0 {
		newest := series[len(series)-1]
		next.number = newest.number + 1
		// After a restart. The process may have died before it verified this file.
		if s.last.Load() == 0 && s.inspect(ctx, newest.name(prefix)) == nil {
			s.last.Store(newest.made.Unix())
		}
	}
	if !s.due() {
		return nil
	}
	next.made = s.cfg.Now()
	if err := s.save(ctx, next.name(prefix)); err != nil {
		return err
	}
	s.last.Store(next.made.Unix())
	var failed error
	for _, old := range series[:max(0, len(series)+1-s.cfg.Keep)] {
		failed = errors.Join(failed, s.cfg.Store.Delete(ctx, old.name(prefix)))
	}
	if failed != nil {
		return fmt.Errorf("saved a backup, but cannot delete an old one: %w", failed)
	}
	return nil
}

// save writes a backup, reads it back and checks it as a restore would. It deletes a bad file.
func (s *Schedule) save(ctx context.Context, name string) error {
	var data bytes.Buffer
	made, err := s.cfg.Backup(ctx, &data)
	if err != nil {
		return fmt.Errorf("read the state: %w", err)
	}
	if err := s.cfg.Store.Put(ctx, name, data.Bytes()); err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	stored, err := s.read(ctx, name, int64(data.Len())+1)
	if err == nil && !bytes.Equal(stored, data.Bytes()) {
		err = errDiffers
	}
	if err == nil {
		_, err = raftstore.InspectBackup(bytes.NewReader(stored), int64(len(stored)))
	}
	if err != nil {
		return errors.Join(fmt.Errorf("verify %s: %w", name, err), s.cfg.Store.Delete(ctx, name))
	}
	s.cfg.Log.InfoContext(ctx, "saved a scheduled backup", "file", name, "bytes", data.Len(),
		"index", made.Index)
	return nil
}

// inspectBytesMax bounds a file that is read at the start. A larger one causes an early backup.
const inspectBytesMax = 256 << 20

func (s *Schedule) inspect(ctx context.Context, name string) error {
	data, err := s.read(ctx, name, inspectBytesMax)
	if err == nil {
		_, err = raftstore.InspectBackup(bytes.NewReader(data), int64(len(data)))
	}
	return err
}

func (s *Schedule) read(ctx context.Context, name string, limit int64) ([]byte, error) {
	r, err := s.cfg.Store.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(r, limit))
	return data, errors.Join(err, r.Close())
}

// list returns the series, oldest first.
func (s *Schedule) list(ctx context.Context, prefix string) ([]file, error) {
	names, err := s.cfg.Store.List(ctx, prefix)
	if err != nil {
		return nil, fmt.Errorf("list the backups: %w", err)
	}
	var series []file
	for _, name := range names {
		if f, ok := parseName(prefix, name); ok {
			series = append(series, f)
		}
	}
	slices.SortFunc(series, func(a, b file) int { return cmp.Compare(a.number, b.number) })
	return series, nil
}

// file identifies a backup in its series.
type file struct {
	number uint64
	made   time.Time
}

func (f file) name(prefix string) string {
	return fmt.Sprintf("%s%06d-%s%s", prefix, f.number, f.made.UTC().Format(timeLayout), extension)
}

// parseName accepts exactly the names that [file.name] returns.
func parseName(prefix, name string) (file, bool) {
	number, stamp, _ := strings.Cut(strings.TrimPrefix(name, prefix), "-")
	n, errNumber := strconv.ParseUint(number, 10, 63)
	made, errTime := time.Parse(timeLayout, strings.TrimSuffix(stamp, extension))
	f := file{number: n, made: made}
	return f, errNumber == nil && errTime == nil && f.name(prefix) == name
}
