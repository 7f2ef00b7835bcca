"""TLS for the mock servers of tests."""

import ssl
import subprocess

from harness.releases import with_hosts_usr


def openssl(*words, data=b"", cwd=None):
    """Returns the output of the host's openssl, which can crash with the libraries of a later Debian."""
    command = with_hosts_usr("openssl", *words)
    return subprocess.run(command, input=data, cwd=cwd, capture_output=True, check=True).stdout


def loopback_tls(directory):
    """Returns a server context with a self-signed certificate for 127.0.0.1, and the path of the certificate."""
    key, certificate = directory + "/key.pem", directory + "/certificate.pem"
    openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=127.0.0.1",
            "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    return context, certificate
