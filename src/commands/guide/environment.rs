//! How the guide reaches a cluster and runs a command. Tests use the simulated cluster.

use crate::{
    bao::{TokenSource, Transport},
    commands::{
        connect::{
            Tls, for_upgrade,
            session::{AccountJwt, Session},
        },
        dialog::user::User,
        process::clock::SystemClock,
        repair::{self, Finished, Input},
        request::Request,
        upgrade,
    },
    error::Error,
    model::exit_code::ExitCode,
    ports::Clock,
    ui::{audience::Audience, questions},
};

pub(in crate::commands) type SessionOf<E> =
    Session<<E as Environment>::Transport, <E as Environment>::Clock>;
pub(in crate::commands) type TokenOf<E> = TokenSource<AccountJwt<<E as Environment>::Clock>>;

pub(in crate::commands) trait Environment {
    type Transport: Transport;
    type Clock: Clock + Clone + 'static;

    fn clock(&self) -> Self::Clock;

    /// `token` replaces the credential that the request would select.
    async fn connect(
        &self,
        user: &User,
        request: &Request,
        token: Option<TokenOf<Self>>,
    ) -> Result<SessionOf<Self>, Error>;

    /// Shows the plan, asks for confirmation, and runs it.
    async fn upgrade(
        &self,
        request: Request,
        session: &SessionOf<Self>,
        audience: Audience,
    ) -> Result<ExitCode, Error>;

    async fn migrate(
        &self,
        user: &User,
        input: Input<'_>,
        session: &SessionOf<Self>,
    ) -> Result<Finished, Error>;
}

pub(super) struct Real;

impl Environment for Real {
    type Transport = Tls;
    type Clock = SystemClock;

    fn clock(&self) -> SystemClock {
        SystemClock::start()
    }

    async fn connect(
        &self,
        user: &User,
        request: &Request,
        token: Option<TokenOf<Self>>,
    ) -> Result<SessionOf<Self>, Error> {
        Box::pin(for_upgrade::connect_with(
            &user.destinations,
            request,
            token,
        ))
        .await
    }

    async fn upgrade(
        &self,
        request: Request,
        session: &SessionOf<Self>,
        audience: Audience,
    ) -> Result<ExitCode, Error> {
        questions::discard_input();
        Ok(upgrade::on_screen(&request, session, audience).await?.code)
    }

    async fn migrate(
        &self,
        user: &User,
        input: Input<'_>,
        session: &SessionOf<Self>,
    ) -> Result<Finished, Error> {
        questions::discard_input();
        Box::pin(repair::perform(input, session, user.screen, &|| {
            Ok(user.stop.clone())
        }))
        .await
    }
}
