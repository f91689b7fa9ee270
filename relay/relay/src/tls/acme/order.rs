//! Orders a certificate by ACME (RFC 8555), with the TLS-ALPN-01 challenge, which needs no second port.

use super::super::certificates::TlsError;
use super::super::{Resolver, cause, provider};
use super::{Acme, AcmeOptions};
use crate::os;
use axum::body::{self, Body};
use axum::http::{Request, Response};
use bytes::Bytes;
use instant_acme::{
    Account, AccountBuilder, AccountCredentials, AuthorizationStatus, BodyWrapper, BytesResponse,
    ChallengeType, Error, HttpClient, Identifier, NewAccount, NewOrder, Order, OrderStatus, Problem,
    RetryPolicy,
};
use rcgen::{CertificateParams, CustomExtension, DistinguishedName, KeyPair};
use rustls::pki_types::{PrivatePkcs8KeyDer, pem};
use rustls::sign::CertifiedKey;
use serde::{Deserialize, Serialize};
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

const ACCOUNT_FILE_NAME: &str = "acme-account.json";
const ORDER_FILE_NAME: &str = "acme-order.json";

const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// Validation takes a while: the authority connects from several locations.
const POLLING: RetryPolicy = RetryPolicy::new().timeout(Duration::from_secs(120));

/// The problem type for an unknown account. Test authorities forget theirs.
const NO_ACCOUNT: &str = "urn:ietf:params:acme:error:accountDoesNotExist";

#[derive(Debug, thiserror::Error)]
pub enum OrderError {
    #[error(
        "cannot reach the certificate authority: {0}. Check --acme-directory, and this machine's connection"
    )]
    Unreachable(String),
    #[error("the authority refuses: {0}")]
    Refused(String),
    #[error(
        "the authority does not find this relay at port 443 of {name}: {reason}. The name has to lead to this machine, and the \
         port to the relay: use --listen 0.0.0.0:443, or forward it"
    )]
    NotFound { name: String, reason: String },
    #[error("the authority does not verify names by TLS (tls-alpn-01): choose another with --acme-directory")]
    NoProof,
    #[error("cannot save the ACME account: {0}")]
    Account(#[from] io::Error),
    #[error("the authority's answer has no certificate: {0}")]
    Pem(#[from] pem::Error),
    #[error("the certificate cannot be used: {0}")]
    Certificate(#[from] rustls::Error),
    #[error("the new certificate is already due for renewal: check this machine's clock")]
    Clock,
    #[error("cannot create the challenge certificate: {0}")]
    Proof(#[from] rcgen::Error),
}

impl From<Error> for OrderError {
    fn from(error: Error) -> OrderError {
        match error {
            Error::Api(problem) => OrderError::Refused(reason(&problem)),
            other => OrderError::Unreachable(cause(&other)),
        }
    }
}

#[derive(Serialize, Deserialize)]
struct SavedAccount {
    directory: String,
    email: Option<String>,
    credentials: AccountCredentials,
}

/// An unfinished order on disk. Authorities limit how many orders a name may have, and a certificate is useless without its key.
#[derive(Serialize, Deserialize)]
struct SavedOrder {
    directory: String,
    name: String,
    url: String,
    /// In PEM.
    key: String,
}

impl Acme {
    /// Returns the chain and key in PEM. Meanwhile, `resolver` serves the challenge certificate to the authority.
    pub(super) async fn order(&self, resolver: &Resolver) -> Result<String, OrderError> {
        let (mut order, key) = self.begin().await?;
        if order.state().status == OrderStatus::Pending {
            self.prove(&mut order, resolver).await?;
        }
        if order.state().status == OrderStatus::Ready {
            let mut wanted = CertificateParams::new([self.options.name.clone()])?;
            wanted.distinguished_name = DistinguishedName::new();
            order.finalize_csr(wanted.serialize_request(&key)?.der()).await?;
        }
        Ok(order.poll_certificate(&POLLING).await? + &key.serialize_pem())
    }

    /// Proves control of the name.
    async fn prove(&self, order: &mut Order, resolver: &Resolver) -> Result<(), OrderError> {
        let mut authorizations = order.authorizations();
        while let Some(authorization) = authorizations.next().await {
            let mut authorization = authorization?;
            // The authorization of an earlier order may still be valid.
            if authorization.status != AuthorizationStatus::Pending {
                continue;
            }
            let mut challenge =
                authorization.challenge(ChallengeType::TlsAlpn01).ok_or(OrderError::NoProof)?;
            resolver.set_challenge(Some(self.proof(challenge.key_authorization().digest().as_ref())?));
            challenge.set_ready().await?;
        }
        match order.poll_ready(&POLLING).await {
            Ok(OrderStatus::Ready) => Ok(()),
            outcome => Err(self.not_found(order).await.unwrap_or_else(|| unfinished(outcome))),
        }
    }

    async fn begin(&self) -> Result<(Order, KeyPair), OrderError> {
        let names = [Identifier::Dns(self.options.name.clone())];
        let wanted = NewOrder::new(&names);
        if let Some(credentials) = self.saved_account() {
            let account = self.builder().from_credentials(credentials).await?;
            if let Some(interrupted) = self.resume(&account).await? {
                return Ok(interrupted);
            }
            match account.new_order(&wanted).await {
                Err(Error::Api(problem)) if problem.r#type.as_deref() == Some(NO_ACCOUNT) => {}
                order => return self.save_order(order?),
            }
        }
        self.save_order(self.open_account().await?.new_order(&wanted).await?)
    }

    /// The order that a restart interrupted, if the authority still accepts it.
    async fn resume(&self, account: &Account) -> Result<Option<(Order, KeyPair)>, OrderError> {
        let saved: Option<SavedOrder> = os::read_json(&self.directory.join(ORDER_FILE_NAME)).ok().flatten();
        let AcmeOptions { directory, name, .. } = &self.options;
        let Some(saved) = saved.filter(|saved| saved.directory == *directory && saved.name == *name) else {
            return Ok(None);
        };
        match account.order(saved.url).await {
            Ok(mut order) => match order.state().status {
                OrderStatus::Invalid => Ok(None),
                _ => Ok(Some((order, KeyPair::from_pem(&saved.key)?))),
            },
            Err(Error::Api(_)) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    fn save_order(&self, order: Order) -> Result<(Order, KeyPair), OrderError> {
        let key = KeyPair::generate()?;
        let AcmeOptions { directory, name, .. } = self.options.clone();
        let saved = SavedOrder { directory, name, url: order.url().to_owned(), key: key.serialize_pem() };
        let text = serde_json::to_vec(&saved).map_err(io::Error::from)?;
        os::replace_file(&self.directory, ORDER_FILE_NAME, &text)?;
        Ok((order, key))
    }

    /// Called once the certificate is saved, or the order has failed.
    pub(super) fn forget_order(&self) {
        let _missing = fs::remove_file(self.directory.join(ORDER_FILE_NAME));
    }

    fn builder(&self) -> AccountBuilder {
        Account::builder_with_http(Box::new(self.http.clone()))
    }

    fn saved_account(&self) -> Option<AccountCredentials> {
        let saved: SavedAccount = os::read_json(&self.directory.join(ACCOUNT_FILE_NAME)).ok()??;
        let is_wanted = saved.directory == self.options.directory && saved.email == self.options.email;
        is_wanted.then_some(saved.credentials)
    }

    /// Saves the account before using it, because authorities rate-limit new accounts.
    async fn open_account(&self) -> Result<Account, OrderError> {
        let AcmeOptions { directory, email, .. } = &self.options;
        let contact = email.as_ref().map(|email| format!("mailto:{email}"));
        let wanted = NewAccount {
            contact: &contact.iter().map(String::as_str).collect::<Vec<_>>(),
            terms_of_service_agreed: true,
            only_return_existing: false,
        };
        let (account, credentials) = self.builder().create(&wanted, directory.clone(), None).await?;
        let saved = SavedAccount { directory: directory.clone(), email: email.clone(), credentials };
        let text = serde_json::to_vec(&saved).map_err(io::Error::from)?;
        os::replace_file(&self.directory, ACCOUNT_FILE_NAME, &text)?;
        Ok(account)
    }

    /// The self-signed challenge certificate, with the digest of the key authorization (RFC 8737).
    fn proof(&self, digest: &[u8]) -> Result<Arc<CertifiedKey>, OrderError> {
        let mut parameters = CertificateParams::new([self.options.name.clone()])?;
        parameters.custom_extensions = vec![CustomExtension::new_acme_identifier(digest)];
        let key = KeyPair::generate()?;
        let certificate = parameters.self_signed(&key)?;
        let key = PrivatePkcs8KeyDer::from(key.serialize_der()).into();
        // `CertifiedKey::from_der` would reject the certificate because of this extension.
        Ok(CertifiedKey::new(vec![certificate.into()], provider().key_provider.load_private_key(key)?).into())
    }

    /// The error that the authority reported for the challenge, if any.
    async fn not_found(&self, order: &mut Order) -> Option<OrderError> {
        let mut authorizations = order.authorizations();
        while let Some(Ok(mut authorization)) = authorizations.next().await {
            let state = authorization.refresh().await.ok()?;
            if let Some(problem) = state.challenges.iter().find_map(|challenge| challenge.error.as_ref()) {
                let name = self.options.name.clone();
                return Some(OrderError::NotFound { name, reason: reason(problem) });
            }
        }
        None
    }
}

fn unfinished(outcome: Result<OrderStatus, Error>) -> OrderError {
    match outcome {
        Ok(status) => OrderError::Unreachable(format!("the order is {status:?}")),
        Err(error) => error.into(),
    }
}

fn reason(problem: &Problem) -> String {
    problem.detail.clone().unwrap_or_else(|| problem.to_string())
}

/// Adapts reqwest to the ACME library.
#[derive(Clone)]
pub(super) struct Http(reqwest::Client);

impl Http {
    /// `root`: certificates to trust instead of the system's.
    pub fn new(root: Option<&Path>) -> Result<Http, TlsError> {
        // Fails only if a provider is already installed.
        let _installed = (*crate::tls::provider()).clone().install_default();
        let mut builder = reqwest::Client::builder().https_only(true).timeout(REQUEST_TIMEOUT);
        if let Some(path) = root {
            let pem = fs::read(path).map_err(|error| TlsError::file(path, error))?;
            let roots = reqwest::Certificate::from_pem_bundle(&pem);
            let roots = roots.map_err(|error| TlsError::file(path, cause(&error)))?;
            if roots.is_empty() {
                return Err(TlsError::file(path, "it has no certificate in PEM"));
            }
            builder = builder.tls_certs_only(roots);
        }
        builder.build().map(Http).map_err(|error| TlsError::NoRoots(cause(&error)))
    }
}

impl HttpClient for Http {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> Pin<Box<dyn Future<Output = Result<BytesResponse, Error>> + Send>> {
        let Http(client) = self.clone();
        Box::pin(async move {
            let (parts, body) = request.into_parts();
            // Buffered, because authorities require a Content-Length.
            let body = body::to_bytes(Body::new(body), usize::MAX).await;
            let body = body.map_err(|error| Error::Other(error.into()))?;
            let other = |error: reqwest::Error| Error::Other(error.into());
            let request = Request::from_parts(parts, body).try_into().map_err(other)?;
            let response = client.execute(request).await.map_err(other)?;
            Ok(Response::<reqwest::Body>::from(response).into())
        })
    }
}
