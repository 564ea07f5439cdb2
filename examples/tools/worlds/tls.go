package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

// security holds what differs between a cluster with TLS and one without.
type security struct {
	scheme      string
	flags       []string // For the members.
	environment []string // For etcdctl.
	credentials credentials.TransportCredentials
}

// newSecurity follows --tls. All members and clients share one self-signed certificate, which it writes to dir.
func newSecurity(dir string, sites []*site) security {
	if textSetting("tls", "false") != "true" {
		return security{scheme: "http://", credentials: insecure.NewCredentials()}
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "worlds"}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
		KeyUsage:    x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, s := range sites {
		template.IPAddresses = append(template.IPAddresses, net.ParseIP(s.address))
	}
	write := func(name, kind string, content []byte) string {
		file := filepath.Join(dir, name)
		check(os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: content}), 0o600))
		return file
	}
	private := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	certFile := write("tls.crt", "CERTIFICATE", must(x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)))
	keyFile := write("tls.key", "PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(private)))
	pair, roots := must(tls.LoadX509KeyPair(certFile, keyFile)), x509.NewCertPool()
	roots.AddCert(pair.Leaf)
	s := security{
		scheme:      "https://",
		environment: []string{"ETCDCTL_CACERT=" + certFile, "ETCDCTL_CERT=" + certFile, "ETCDCTL_KEY=" + keyFile},
		credentials: credentials.NewTLS(&tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}}),
	}
	for _, port := range []string{"--", "--peer-"} {
		s.flags = append(s.flags, port+"cert-file="+certFile, port+"key-file="+keyFile, port+"trusted-ca-file="+certFile, port+"client-cert-auth")
	}
	return s
}
