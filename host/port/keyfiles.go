package port

import "time"

// CertificateExpiry returns when the operator's certificate expires, and whether that time is near
// or past. The time is zero if there is no such certificate.
func (p *Port) CertificateExpiry() (expiry time.Time, expiring bool) {
	if p.files == nil {
		return time.Time{}, false
	}
	return p.files.Expiry()
}

// ReloadCertificate reads the operator's certificate even if its files look unchanged, and logs the
// outcome.
func (p *Port) ReloadCertificate() {
	if p.files == nil {
		p.cfg.Log.Info("there is no TLS certificate to reload; other settings need a restart")
		return
	}
	p.files.Reload()
}
