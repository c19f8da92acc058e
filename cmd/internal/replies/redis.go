package replies

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// PasswordEnv names the environment variable with the password for Redis.
	PasswordEnv = "CERBERUS_REPLIES_PASSWORD"
	keyPrefix   = "cerberus:reply:"
)

// Each operation is one script on one string: the end of the lease in 16 decimal digits of
// milliseconds, and then the value. ARGV begins with Life and leaseTime.
//
// A full Redis refuses only a script that has not written yet. The PEXPIRE therefore lets an
// existing entry be renewed and finished, while a new one is refused.
const (
	scriptPrelude = `
local key, time = KEYS[1], redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local lease = string.format('%016.0f', now + ARGV[2])
local exists = redis.call('EXISTS', key) == 1
if exists then redis.call('PEXPIRE', key, ARGV[1]) end
`
	loadScript = scriptPrelude + `
if not exists then return '' end
local left = (tonumber(redis.call('GETRANGE', key, 0, 15)) or 0) - now
local leased = left > 0 and left <= 2 * ARGV[2]
return (leased and '1' or '0') .. redis.call('GETRANGE', key, 16, 15 + ARGV[3])`
	swapScript = scriptPrelude + `
local old, value = ARGV[3], ARGV[4]
if exists ~= (old ~= '') then return '0' end
if exists and redis.call('GETRANGE', key, 16, 15 + #old) ~= old then return '0' end
if value == '' then redis.call('DEL', key)
else redis.call('SET', key, lease .. value, 'PX', ARGV[1]) end
return '1'`
	renewScript = scriptPrelude + `
if exists then redis.call('SETRANGE', key, 0, lease) end
return ''`
	// Redis refuses the SET whenever it would refuse a new entry. The key is absent, so neither
	// command changes anything, or makes Redis sync its log.
	checkScript = scriptPrelude + `
redis.call('SET', key, '', 'XX')
redis.call('DEL', key)
return ''`
)

// shardSamples is the number of keys with which a check looks for other shards. They all fall into
// one of two equal shards with a probability of 2^-31.
const shardSamples = 32

// Redis is a [Store] in Redis or Valkey.
type Redis struct {
	client *redis.Client
	// wantsCertificate reports that the server has asked for a client certificate, and has run no
	// script since. Its refusal often arrives only as a reset connection.
	wantsCertificate atomic.Bool
}

// NewRedis returns the store at a URL, without connecting to it. No error quotes either argument.
func NewRedis(address, password string) (*Redis, error) {
	errSyntax := errors.New("the URL must be redis://[USER@]HOST[:PORT][/DB], or rediss:// for TLS")
	u, err := url.Parse(address)
	if err != nil || u.Scheme == "unix" || u.Hostname() == "" || u.RawQuery+u.Fragment != "" {
		return nil, errSyntax
	}
	if _, ok := u.User.Password(); ok {
		return nil, errors.New("other users could read a password in the URL; put it in " + PasswordEnv)
	}
	if u.User != nil && password == "" {
		return nil, errors.New("the URL names a user; put its password in " + PasswordEnv)
	}
	options, err := redis.ParseURL(address)
	if err != nil {
		return nil, errSyntax
	}

	options.Password = password
	options.Protocol = 2
	options.DisableIdentity = true
	options.MaintNotificationsConfig = &maintnotifications.Config{
		Mode: maintnotifications.ModeDisabled,
	}
	options.PoolSize = 32
	// After a silent failover, each old connection would cost a call its timeout.
	options.ConnMaxIdleTime = 5 * checkInterval

	// The Cache sets the deadlines, and knows which commands it may repeat.
	options.ContextTimeoutEnabled = true
	options.DialTimeout = attemptTimeout
	options.DialerRetries = 1
	options.MaxRetries = -1

	r := new(Redis)
	if config := options.TLSConfig; config != nil {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			r.wantsCertificate.Store(true)
			return new(tls.Certificate), nil // An empty one sends none.
		}
	}

	dial := redis.NewDialer(options)
	options.Dialer = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &boundedConn{Conn: conn}, nil
	}
	r.client = redis.NewClient(options)
	return r, nil
}

// Close closes the connections.
func (r *Redis) Close() error { return r.client.Close() }

// Load implements [Store].
func (r *Redis) Load(ctx context.Context, name Name) ([]byte, bool, error) {
	reply, err := r.eval(ctx, loadScript, name, EntryBytesMax)
	if err != nil || reply == "" {
		return nil, false, err
	}
	return []byte(reply)[1:], reply[0] == '1', nil
}

// Swap implements [Store]. The value must be padded to its size.
func (r *Redis) Swap(ctx context.Context, name Name, old, value []byte, _ int) (bool, error) {
	reply, err := r.eval(ctx, swapScript, name, old, value)
	return reply == "1", err
}

// Renew implements [Store].
func (r *Redis) Renew(ctx context.Context, name Name) error {
	_, err := r.eval(ctx, renewScript, name)
	return err
}

// Check implements [Store]. It reads the eviction policy from INFO, because managed services
// disable CONFIG, and accepts a server that withholds that too.
func (r *Redis) Check(ctx context.Context) error {
	if _, err := r.eval(ctx, checkScript, Name{}); err != nil {
		return err
	}

	info, err := r.client.Info(ctx).Result()
	if _, refused := errors.AsType[redis.Error](err); err != nil && !refused {
		return r.classify(err)
	}
	_, policy, found := strings.Cut(info, "\nmaxmemory_policy:")
	if found && !strings.HasPrefix(policy, "noeviction") {
		return fmt.Errorf("%w: %w", ErrUnavailable, errEvicts)
	}

	if strings.Contains(info, "\ncluster_enabled:0") {
		return nil
	}
	return r.checkShards(ctx)
}

// checkShards returns an error if the server redirects some keys. Cluster mode alone is no fault:
// a cluster with one shard works, and so does one behind a proxy.
func (r *Redis) checkShards(ctx context.Context) error {
	pipeline := r.client.Pipeline()
	for i := range byte(shardSamples) {
		pipeline.Exists(ctx, keyOf(sha256.Sum256([]byte{i})))
	}

	if _, err := pipeline.Exec(ctx); err != nil {
		return r.classify(err)
	}
	return nil
}

func keyOf(name Name) string { return keyPrefix + hex.EncodeToString(name[:]) }

func (r *Redis) eval(ctx context.Context, script string, name Name, args ...any) (string, error) {
	args = append([]any{Life.Milliseconds(), leaseTime.Milliseconds()}, args...)

	reply, err := r.client.Eval(ctx, script, []string{keyOf(name)}, args...).Text()
	if err != nil {
		return "", r.classify(err)
	}

	r.wantsCertificate.Store(false)
	return reply, nil
}

// classify converts an error of the client. A server can quote a command in its error, AUTH
// included.
func (r *Redis) classify(err error) error {
	text, _, _ := strings.Cut(err.Error(), ", with args")
	switch {
	case strings.Contains(text, "OOM "):
		return fmt.Errorf("%w: Redis has reached its maxmemory; raise that", ErrFull)
	case strings.Contains(text, "WRONGTYPE "):
		return ErrInvalid
	case strings.Contains(text, "WRONGPASS ") || strings.Contains(text, "NOAUTH "):
		return fmt.Errorf("%w: %w", ErrUnavailable, ErrPassword)
	case strings.HasPrefix(text, "MOVED "):
		return fmt.Errorf("%w: %w", ErrUnavailable, errSharded)
	}

	if password := r.client.Options().Password; password != "" {
		text = strings.ReplaceAll(text, password, "[password]")
	}
	text = abi.Printable(text, 200)

	if _, responded := errors.AsType[redis.Error](err); !responded && r.wantsCertificate.Load() {
		text += "; it has asked for a client certificate, which this server cannot present, so set " +
			"`tls-auth-clients no` in its configuration"
	}
	return fmt.Errorf("%w: %s", ErrUnavailable, text)
}
