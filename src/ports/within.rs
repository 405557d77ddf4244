//! Timeouts for port calls, measured by a given clock.

use std::{
    cell::Cell,
    future::{Future, poll_fn},
    pin::{Pin, pin},
    time::Duration,
};

use futures::{
    StreamExt as _,
    future::{Either, select},
    stream::FuturesUnordered,
};

use super::{Clock, PortError};

/// Returns the overall timeout for a call whose requests each have the timeout `request`. A call
/// can send several requests in sequence, and this limit catches a stall between them.
#[must_use]
pub const fn of_requests(request: Duration) -> Duration {
    request.saturating_mul(10)
}

/// Runs a call with a timeout. A call that timed out may still have taken effect, so the caller
/// must check.
///
/// # Errors
///
/// The call's own error, or `NoAnswer` on timeout.
pub fn within<T, C: Clock>(
    clock: &C,
    limit: Duration,
    call: impl Future<Output = Result<T, PortError>>,
) -> impl Future<Output = Result<T, PortError>> {
    let overdue = |why| Err(PortError::no_answer(why));
    within_or(clock, limit, call, overdue)
}

/// Like `within`, for a call with any result type. On timeout, `otherwise` builds the result from
/// the timeout message.
///
/// The call is boxed to keep the returned future small. Unboxed, the future would reserve space for
/// several copies of the call.
pub fn within_or<T, C: Clock>(
    clock: &C,
    limit: Duration,
    call: impl Future<Output = T>,
    otherwise: impl FnOnce(String) -> T,
) -> impl Future<Output = T> {
    let call = Box::pin(call);
    async move {
        match select(call, pin!(clock.sleep(limit))).await {
            Either::Left((answer, _)) => answer,
            Either::Right(((), _)) => {
                otherwise(format!("timed out after {} s", limit.as_secs_f64()))
            }
        }
    }
}

/// Like `within`, but the timeout restarts whenever the call is woken, as by a response. A call of
/// several requests then works on a slow connection, and a silent server still costs only `limit`.
pub(crate) async fn within_each_answer<T>(
    clock: &impl Clock,
    limit: Duration,
    mut call: Pin<Box<impl Future<Output = T>>>,
) -> Result<T, String> {
    const MOST_ROUND_TRIPS: u32 = 5;
    let began = clock.monotonic();
    let woken = Cell::new(began);
    // This set polls its future only after that future's own waker was called.
    let mut call = FuturesUnordered::from_iter([poll_fn(|context| {
        woken.set(clock.monotonic());
        call.as_mut().poll(context)
    })]);
    loop {
        let end = (woken.get() + limit).min(began + limit * MOST_ROUND_TRIPS);
        let left = end.saturating_sub(clock.monotonic());
        if left.is_zero() {
            return Err(format!("timed out after {} s", limit.as_secs_f64()));
        }
        if let Some(answer) = within_or(clock, left, call.next(), |_| None).await {
            return Ok(answer);
        }
    }
}
