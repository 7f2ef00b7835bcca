"""TLS for the mock servers of tests."""

import ssl
import subprocess


def loopback_tls(directory):
    """Returns a server context with a self-signed certificate for 127.0.0.1, and the path of the certificate."""
    key, certificate = directory + "/key.pem", directory + "/certificate.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=127.0.0.1", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out",
                    certificate], check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    return context, certificate
